import type { VmwareDisk, VmwareState, VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { GiB } from '../../util/units.ts';
import { findFile, findMount } from './files.ts';
import { changeIdOf, type Link } from './link.ts';
import type { Esxi, EsxiHost, Vm } from './model.ts';
import { guestOf } from './registry.ts';
import type { VmConfig } from './vmxText.ts';

const coreMhz = 2_400;
const ownMhz = 150;
const ownMemory = 2 * GiB;

export const snapshotId = (vm: Vm, number: number): string => `${vm.id}-snapshot-${number}`;

export function stateOf(esxi: Esxi, host: EsxiHost): VmwareState {
  if (host.shown !== undefined) return host.shown;
  const vms = [...host.vms.values()].map((vm) => (vm.shown ??= shownVm(esxi, vm)));
  const running = vms.filter(({ power }) => power === 'on');
  const mhz = host.cores * coreMhz;
  const usedMhz = running.reduce((sum, vm) => sum + vm.cpuMhz, ownMhz);
  const used = running.reduce((sum, vm) => sum + vm.memory, ownMemory);
  host.shown = {
    product: 'VMware ESXi',
    version: host.version,
    build: host.build,
    freeLicence: host.freeLicence,
    ...(host.vcenter === undefined ? {} : { vcenter: host.vcenter }),
    bootedAt: host.bootedAt,
    maintenance: host.maintenance,
    hardwareVersion: host.hardwareVersion,
    cpu: { model: 'Embedded processor', cores: host.cores, mhz, usedMhz: Math.min(mhz, usedMhz) },
    memory: { total: host.memory, used: Math.min(host.memory, used) },
    datastores: host.mounts.map(
      ({ store: { id, name, path, type, capacity, used: taken, access }, accessible }) => ({
        id,
        name,
        path,
        type,
        capacity: accessible ? capacity : 0,
        free: accessible ? Math.max(0, capacity - taken) : 0,
        accessible,
        ...(access === 'read-only' ? { readOnly: true } : {}),
      }),
    ),
    networks: host.networks,
    vms,
  };
  return host.shown;
}

function shownVm({ switches }: Esxi, vm: Vm): VmwareVm {
  const { run, host } = vm;
  const isOn = run?.phase === 'running' || (run?.phase === 'asking' && switches.onWhileAsking);
  const isKnown = findMount(host, vm.vmx)?.accessible === true || (isOn && !switches.invalidWithoutStorage);
  const config = isKnown ? vm.config : undefined;
  const { cpuMhz, snapshots } = guestOf(vm);
  const links = config?.disks.map(({ file }) => findFile(host, file)?.link) ?? [];
  return {
    id: vm.id,
    name: vm.name,
    uuid: config?.uuid ?? '',
    vmx: vm.vmx,
    power: isOn && config !== undefined ? 'on' : 'off',
    valid: config !== undefined,
    ...(run?.question === undefined ? {} : { question: run.question }),
    memory: config?.memory ?? 0,
    vcpus: config?.vcpus ?? 0,
    cpuMhz: run?.phase === 'running' && run.question === undefined ? cpuMhz : 0,
    hardwareVersion: config?.hardwareVersion ?? 0,
    hasTools: run?.toolsRun === true,
    ...(run?.toolsRun === true && { heartbeat: run.hangs === true ? ('lost' as const) : ('beats' as const) }),
    tracksChanges: config?.tracksChanges === true,
    encrypted: config?.encrypted === true,
    needsConsolidation: links.some((link) => link?.chain.slice(1).some((each) => !isFrozen(vm, each))),
    autostart: vm.autostart,
    ...(vm.autostartEntry === undefined ? {} : { autostartEntry: vm.autostartEntry }),
    changeVersion: config?.version ?? '',
    snapshots: config ? snapshots.map(({ number, name }) => ({ id: snapshotId(vm, number), name })) : [],
    disks: config?.disks.map((disk, index) => shownDisk(disk, links[index], !isOn)) ?? [],
    networks: config?.networks ?? [],
    passedDevices: config?.passedDevices ?? [],
  };
}

export const isFrozen = (vm: Vm, { path }: Link): boolean =>
  guestOf(vm).snapshots.some(({ disks }) => disks.some(({ file }) => file === path));

export const shownDisk = (
  { key, slot, file, independent, shared }: VmConfig['disks'][number],
  link: Link | undefined,
  isAtRest: boolean,
): VmwareDisk => ({
  key,
  slot,
  file,
  size: link?.size ?? 0,
  ...(link === undefined ? {} : { uuid: link.disk.uuid }),
  kind: 'file',
  independent,
  shared,
  ...(isAtRest && link !== undefined ? changeIdOf(link.disk) : {}),
});
