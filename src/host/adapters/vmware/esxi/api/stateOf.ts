import {
  type Datastore,
  datastoreOf,
  type VmwareState,
  type VmwareVm,
  vmwareStateSchema,
  vmwareVmSchema,
} from '../../../../../contract/vmware/vmwareState.ts';
import { child } from '../../../../../util/xml.ts';
import { guestUuid } from '../../../../../vmware/uuid.ts';
import { garbled } from '../../wire/failures.ts';
import type { Objects, Properties } from './properties.ts';
import type { Session } from './session.ts';
import { valueOf } from './soap.ts';

const MiB = 2 ** 20;

/** `/vmfs/volumes/ID/web/web.vmx` for `[datastore] web/web.vmx`. */
export function absolutePath(datastores: readonly Datastore[], file: string): string {
  const [known] = datastores
    .filter(({ name }) => file.startsWith(`[${name}] `))
    .sort((a, b) => b.name.length - a.name.length);
  if (known !== undefined) return `${known.path}/${file.slice(known.name.length + 3)}`;
  // Of a datastore that is gone, the host gives only the ID, or the whole path.
  const [, name = '', rest = file] = /^\[([^\]]*)\] ?(.*)$/s.exec(file) ?? [];
  return name === '' ? rest : `/vmfs/volumes/${name}/${rest}`;
}

/** The other way round. Undefined if the file is on no datastore. */
export function datastorePath(state: VmwareState, file: string): string | undefined {
  const datastore = datastoreOf(state, file);
  return datastore && `[${datastore.name}] ${file.slice(datastore.path.length + 1)}`;
}

function datastoreFrom(id: string, { summary, host }: Properties<'Datastore'>, isStale: boolean): Datastore {
  const { url, type, inMaintenance, ...rest } = summary;
  const given = [url.replace(/^ds:\/\//, ''), host.path].find((one) => one.startsWith('/'));
  const path = given?.replace(/\/$/, '') ?? `/vmfs/volumes/${id}`;
  // The schema turns an unknown type into `other`.
  return {
    ...rest,
    id: path.slice(path.lastIndexOf('/') + 1),
    path,
    type: type as Datastore['type'],
    accessible: summary.accessible && !host.isLost,
    ...(host.isReadOnly ? { readOnly: true } : {}),
    ...(inMaintenance ? { maintenance: true } : {}),
    ...(isStale ? { freeIsStale: true } : {}),
  };
}

/** Yellow is a heartbeat with gaps, as under load. Gray means that no Tools run. */
const heartbeats = new Map<string, Pick<VmwareVm, 'heartbeat'>>([
  ['green', { heartbeat: 'beats' }],
  ['yellow', { heartbeat: 'beats' }],
  ['red', { heartbeat: 'lost' }],
]);

function vmFrom(
  id: string,
  vm: Properties<'VirtualMachine'>,
  datastores: readonly Datastore[],
  autostart: Properties<'HostSystem'>['config.autoStart'],
): VmwareVm {
  const { disks, networks, passedDevices, hasEncryptedDisk } = vm['config.hardware.device'];
  const valid = vm['runtime.connectionState'] === 'connected';
  const question = vm['runtime.question'];
  const power = vm['runtime.powerState'];
  const listed = autostart.entries.find((entry) => entry.vm === id);
  return {
    id,
    name: vm.name,
    uuid: (valid ? guestUuid(vm['config.uuid']) : undefined) ?? '',
    vmx: absolutePath(datastores, vm['summary.config.vmPathName']),
    power: power === 'poweredOn' ? 'on' : power === 'suspended' ? 'suspended' : 'off',
    // A VM whose power is unknown must not pass for one that is off.
    valid: valid && ['poweredOn', 'poweredOff', 'suspended'].includes(power),
    ...(question === undefined ? {} : { question }),
    memory: vm['config.hardware.memoryMB'] * MiB,
    vcpus: vm['config.hardware.numCPU'],
    cpuMhz: Math.max(0, vm['summary.quickStats']),
    hardwareVersion: Number(/\d+/.exec(vm['config.version'])?.[0] ?? 0),
    hasTools: ['guestToolsRunning', 'guestToolsExecutingScripts'].includes(vm['guest.toolsRunningStatus']),
    ...heartbeats.get(vm.guestHeartbeatStatus),
    tracksChanges: vm['config.changeTrackingEnabled'],
    encrypted: vm['config.keyId'] || hasEncryptedDisk,
    needsConsolidation: vm['runtime.consolidationNeeded'],
    autostart: autostart.isEnabled && listed?.starts === true,
    ...(listed === undefined ? {} : { autostartEntry: listed.entry }),
    changeVersion: vm['config.changeVersion'],
    snapshots: vm.snapshot,
    disks: disks.map((disk) => ({ ...disk, file: absolutePath(datastores, disk.file) })),
    networks,
    passedDevices,
  };
}

const cut = (text: string): string => text.slice(0, 1000);

/**
 * One odd VM must not hide the others. What only describes it is shortened, since a running VM that turns invalid counts as
 * lost. If it still does not fit, it is listed as one that cannot be read.
 */
function withinLimits(vm: VmwareVm): VmwareVm {
  if (vmwareVmSchema.safeParse(vm).success) return vm;
  const { question } = vm;
  const choices = question?.choices.slice(0, 20).map(({ id, label }) => ({ id, label: cut(label) })) ?? [];
  const short: VmwareVm = {
    ...vm,
    name: cut(vm.name),
    question: question && { ...question, text: question.text.slice(0, 4000), choices },
    // Minime's own are the newest.
    snapshots: vm.snapshots.slice(-500).map(({ id, name }) => ({ id, name: cut(name) })),
    networks: [...new Set(vm.networks)].slice(0, 20).map(cut),
    passedDevices: vm.passedDevices.slice(0, 100).map(cut),
  };
  if (vmwareVmSchema.safeParse(short).success) return short;
  return {
    ...short,
    id: cut(vm.id),
    vmx: vm.vmx.slice(0, 4096),
    valid: false,
    uuid: '',
    changeVersion: '',
    memory: 0,
    vcpus: 0,
    cpuMhz: 0,
    hardwareVersion: 0,
    question: undefined,
    autostartEntry: undefined,
    snapshots: [],
    disks: [],
  };
}

/** The first release that runs each hardware version, as major, minor and update in two digits each. */
const hardwareVersions = [
  [9_00_00, 22],
  [8_00_02, 21],
  [8_00_00, 20],
  [7_00_02, 19],
  [7_00_01, 18],
  [7_00_00, 17],
  [6_07_00, 14],
  [6_05_00, 13],
] as const;

function hardwareVersionOf(version: string, vms: readonly VmwareVm[]): number {
  const [major = 0, minor = 0, update = 0] = version.split('.').map(Number);
  const known =
    hardwareVersions.find(([first]) => first <= major * 1_00_00 + minor * 100 + update)?.[1] ?? 11;
  return Math.max(known, ...vms.filter(({ power }) => power === 'on').map((vm) => vm.hardwareVersion));
}

/** `unmeasured`: the datastores that the host has refused to measure. */
export function stateOf(
  { service, content }: Pick<Session, 'service' | 'content'>,
  objects: Objects,
  unmeasured: ReadonlySet<string> = new Set(),
): VmwareState {
  const [host] = objects.HostSystem.values();
  // An account that may see nothing gets an empty list, and no fault.
  if (host === undefined) throw garbled(service, 'It does not list the host itself.');
  const { model, cores, coreMhz, memory } = host['summary.hardware'];
  const datastores = [...objects.Datastore].map(([id, datastore]) =>
    datastoreFrom(id, datastore, unmeasured.has(id)),
  );
  const vms = [...objects.VirtualMachine].map(([id, vm]) =>
    withinLimits(vmFrom(id, vm, datastores, host['config.autoStart'])),
  );
  const vcenter = host['summary.managementServerIp'];
  const about = child(content, 'about');
  const byId = (a: { id: string }, b: { id: string }): number =>
    a.id.length - b.id.length || (a.id < b.id ? -1 : 1);
  const { data, error } = vmwareStateSchema.safeParse({
    product: valueOf(about, 'name'),
    version: valueOf(about, 'version'),
    build: valueOf(about, 'build'),
    freeLicence: [...objects.LicenseManager.values()].some(({ licenses }) =>
      licenses.some((edition) => /^(?:esx\.hypervisor|esxBasic)/.test(edition)),
    ),
    ...(vcenter === '' ? {} : { vcenter }),
    bootedAt: host['runtime.bootTime'],
    maintenance: host['runtime.inMaintenanceMode'],
    hardwareVersion: hardwareVersionOf(valueOf(about, 'version'), vms),
    cpu: { model, cores, mhz: cores * coreMhz, usedMhz: Math.max(0, host['summary.quickStats'].mhz) },
    memory: { total: memory, used: Math.max(0, host['summary.quickStats'].memoryMiB) * MiB },
    datastores: datastores.sort(byId),
    networks: [...objects.Network.values()].map(({ name }) => name).sort(),
    vms: vms.sort(byId),
  } satisfies VmwareState);
  if (data !== undefined) return data;
  throw garbled(service, `${error.issues[0]?.path.join('.')}: ${error.issues[0]?.message}`);
}
