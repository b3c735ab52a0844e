import { dirname } from 'node:path';
import { hashOf, record } from '../host.ts';
import { bracketed, pathOf } from '../storage/datastores.ts';
import { type Data, data, type Fields, hostRef, list, type Ref, ref, refs, simple } from '../values.ts';
import type { Config } from '../vms/config.ts';
import type { Question } from '../vms/questions.ts';
import { needsConsolidation } from '../vms/snapshots.ts';
import { recentTasks } from '../vms/tasks.ts';
import type { Vm } from '../vms/vm.ts';
import { dashed, devicesOf, keyIdOf, networkRef } from './devices.ts';

export const vmRef = ({ id }: Vm): Ref => ref('VirtualMachine', id);
export const snapshotRef = (vm: Vm, uid: number): Ref =>
  ref('VirtualMachineSnapshot', `${vm.id}-snapshot-${uid}`);
export const green = simple('ManagedEntityStatus', 'green');

export const usedMhz = (vm: Vm): number => (vm.isOn ? vm.vmx.number('guestinfo.lab.mhz', 20) : 0);
export const usedMiB = (vm: Vm): number => (vm.isOn ? vm.vmx.number('memSize', 32) : 0);
export const guestIdOf = ({ vmx }: Config): string =>
  `${(vmx.get('guestOS') ?? 'other').replace(/(\d)-64$/, '$1_64').replace('-', '')}Guest`.replace(
    'other64Guest',
    'otherGuest64',
  );

/** Settings that have a property of their own, and so are not in `extraConfig`. */
const modelled =
  /^(\.encoding|config\.version|virtualHW\.version|displayName|guestOS|memSize|numvcpus|firmware|annotation|uuid\.|vc\.uuid|cleanShutdown|encryption\.|.*\.(present|fileName|virtualDev|deviceType|networkName|addressType|mode)$)/i;

export function configInfo(vm: Vm, config: Config, isOn: boolean): Data {
  const { vmx, readAt } = config;
  const folder = bracketed(dirname(vm.path));
  const extra = vmx.entries().filter(([key]) => !modelled.test(key));
  return data('VirtualMachineConfigInfo', {
    changeVersion: readAt.toISOString(),
    modified: new Date(0),
    name: vm.name,
    guestFullName: guestIdOf(config),
    version: `vmx-${(vmx.get('virtualHW.version') ?? '').padStart(2, '0')}`,
    uuid: dashed(vmx.get('uuid.bios') ?? `564d${hashOf(vm.path).slice(4)}`),
    instanceUuid: dashed(vmx.get('vc.uuid')),
    locationId: dashed(vmx.get('uuid.location')),
    template: false,
    guestId: guestIdOf(config),
    alternateGuestName: '',
    annotation: vmx.get('annotation') ?? '',
    files: data('VirtualMachineFileInfo', {
      vmPathName: bracketed(vm.path),
      snapshotDirectory: folder,
      suspendDirectory: folder,
      logDirectory: folder,
    }),
    flags: data('VirtualMachineFlagInfo', {}),
    defaultPowerOps: data('VirtualMachineDefaultPowerOpInfo', {}),
    hardware: data('VirtualHardware', {
      numCPU: vmx.number('numvcpus', 1),
      numCoresPerSocket: vmx.number('cpuid.coresPerSocket', 1),
      memoryMB: vmx.number('memSize', 32),
      device: list('VirtualDevice', devicesOf(config, vm.path, isOn)),
    }),
    extraConfig: list(
      'OptionValue',
      extra.map(([key, value]) => data('OptionValue', { key, value })),
    ),
    changeTrackingEnabled: vmx.is('ctkEnabled'),
    firmware: vmx.get('firmware') ?? 'bios',
    keyId: keyIdOf(vmx),
  });
}

function questionInfo({ id, kind, text, choices, defaultIndex }: Question): Data {
  const choiceInfo = choices.map(({ label, summary, key }) =>
    data('ElementDescription', { label, summary, key }),
  );
  return data('VirtualMachineQuestionInfo', {
    id,
    text,
    choice: data('ChoiceOption', { choiceInfo: list('ElementDescription', choiceInfo), defaultIndex }),
    message: list('VirtualMachineMessage', [data('VirtualMachineMessage', { id: kind, text })]),
  });
}

function runtimeInfo(vm: Vm): Data {
  const valid = vm.config === undefined ? 'invalid' : 'connected';
  const mark = vm.config?.vmx.get('cleanShutdown');
  return data('VirtualMachineRuntimeInfo', {
    host: hostRef,
    connectionState: simple(
      'VirtualMachineConnectionState',
      vm.isReachable || vm.isOn ? valid : 'inaccessible',
    ),
    powerState: simple('VirtualMachinePowerState', vm.showsOn ? 'poweredOn' : 'poweredOff'),
    faultToleranceState: simple('VirtualMachineFaultToleranceState', 'notConfigured'),
    toolsInstallerMounted: false,
    bootTime: vm.startedAt,
    question: vm.question === undefined ? undefined : questionInfo(vm.question),
    numMksConnections: 0,
    recordReplayState: simple('VirtualMachineRecordReplayState', 'inactive'),
    cleanPowerOff: vm.isOn || mark === undefined ? undefined : mark === 'TRUE',
    onlineStandby: false,
    consolidationNeeded: needsConsolidation(vm),
    cryptoState: undefined,
  });
}

function snapshotInfo(vm: Vm): Data | undefined {
  const trees = vm.snapshots.reduceRight<Data[]>(
    (children, { uid, name, description, createdAt, quiesced }) => [
      data('VirtualMachineSnapshotTree', {
        snapshot: snapshotRef(vm, uid),
        vm: vmRef(vm),
        name,
        description,
        id: uid,
        createTime: new Date(createdAt),
        state: simple('VirtualMachinePowerState', 'poweredOff'),
        quiesced,
        childSnapshotList: list('VirtualMachineSnapshotTree', children),
      }),
    ],
    [],
  );
  const last = vm.snapshots.at(-1);
  if (last === undefined) return undefined;
  const rootSnapshotList = list('VirtualMachineSnapshotTree', trees);
  return data('VirtualMachineSnapshotInfo', { currentSnapshot: snapshotRef(vm, last.uid), rootSnapshotList });
}

export function vmProperties(vm: Vm): Fields {
  const known = vm.isReachable || vm.isOn ? vm.config : undefined;
  const config = known === undefined ? undefined : configInfo(vm, known, vm.isOn);
  const { uuid, instanceUuid, guestId, annotation } = config?.fields ?? {};
  const runtime = runtimeInfo(vm);
  const toolsRunningStatus = vm.hasTools ? 'guestToolsRunning' : 'guestToolsNotRunning';
  const guestHeartbeatStatus = vm.hasTools ? green : simple('ManagedEntityStatus', 'gray');
  const cards = known?.vmx.devices('ethernet\\d+') ?? [];
  const files = [vm.path, ...(known?.disks.map(({ file }) => file) ?? [])];
  const datastores = record.datastores.filter((one) =>
    files.some((file) => file.startsWith(`${pathOf(one)}/`)),
  );
  const networks = record.networks.filter((name) =>
    cards.some((card) => known?.vmx.get(`${card}.networkName`) === name),
  );
  return {
    name: vm.name,
    parent: ref('Folder', 'ha-folder-vm'),
    overallStatus: green,
    recentTask: refs(recentTasks(vm.id).map((task) => task.ref)),
    config,
    runtime,
    guestHeartbeatStatus,
    guest: data('GuestInfo', {
      toolsRunningStatus,
      hostName: undefined,
      ipAddress: undefined,
      guestState: vm.hasTools ? 'running' : 'notRunning',
    }),
    summary: data('VirtualMachineSummary', {
      vm: vmRef(vm),
      runtime,
      guest: data('VirtualMachineGuestSummary', { toolsRunningStatus }),
      config: data('VirtualMachineConfigSummary', {
        name: vm.name,
        template: false,
        vmPathName: bracketed(vm.path),
        memorySizeMB: known?.vmx.number('memSize', 32),
        numCpu: known?.vmx.number('numvcpus', 1),
        numEthernetCards: cards.length,
        numVirtualDisks: known?.disks.length,
        uuid,
        instanceUuid,
        guestId,
        annotation,
      }),
      quickStats: data('VirtualMachineQuickStats', {
        overallCpuUsage: vm.isOn ? usedMhz(vm) : undefined,
        guestMemoryUsage: vm.isOn ? usedMiB(vm) : undefined,
        hostMemoryUsage: vm.isOn ? usedMiB(vm) : undefined,
        guestHeartbeatStatus,
      }),
      overallStatus: green,
    }),
    datastore: refs(datastores.map(({ id }) => ref('Datastore', id))),
    network: refs(networks.map(networkRef)),
    environmentBrowser: ref('EnvironmentBrowser', `${vm.id}-envmgr`),
    snapshot: known === undefined ? undefined : snapshotInfo(vm),
    rootSnapshot: refs(vm.snapshots.slice(0, 1).map(({ uid }) => snapshotRef(vm, uid))),
  };
}
