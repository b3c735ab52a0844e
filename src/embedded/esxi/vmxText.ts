import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { MinimeError } from '../../contract/errors.ts';
import type { VmwareDisk, VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { controllerOf, machineOf } from '../../vmware/machine.ts';
import { biosUuid } from '../../vmware/uuid.ts';
import { editVmx, isOn, parseVmx, type Vmx } from '../../vmware/vmx.ts';
import { uuidOf } from '../description.ts';
import type { VmDescription } from './description.ts';

type Shown = 'name' | 'uuid' | 'memory' | 'vcpus' | 'hardwareVersion' | 'tracksChanges' | 'encrypted';

/** What a host reads from a `.vmx`. */
export interface VmConfig extends Pick<VmwareVm, Shown | 'networks' | 'passedDevices'> {
  path: string;
  bytes: Buffer;
  version: string;
  /** Where it ran last. */
  location: string | undefined;
  keepsUuid: boolean;
  disks: (Pick<VmwareDisk, 'key' | 'slot' | 'file' | 'independent' | 'shared'> & {
    tracked: boolean;
    /** The API does not show this. */
    isLocked: boolean;
  })[];
}

/** Parsing takes longer than all else in a start. */
const known = new WeakMap<Buffer, VmConfig>();

const versionOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex').slice(0, 16);

/** Undefined if the file makes no sense. */
export function readConfig(path: string, bytes: Buffer): VmConfig | undefined {
  if (known.get(bytes)?.path === path) return known.get(bytes);
  try {
    const vmx = parseVmx(bytes);
    const { name, uuid = uuidOf(path), memory, vcpus, disks, cards } = machineOf(vmx);
    const config: VmConfig = {
      path,
      bytes,
      version: versionOf(bytes),
      name,
      uuid,
      memory,
      vcpus,
      hardwareVersion: Number(vmx.get('virtualHW.version')) || 4,
      tracksChanges: isOn(vmx, 'ctkEnabled'),
      encrypted: vmx.get('encryption.keySafe') !== undefined,
      location: vmx.get('uuid.location'),
      keepsUuid: vmx.get('uuid.action') === 'keep',
      disks: disks.map(({ slot, file }) => diskOf(vmx, slot, posix.resolve(posix.dirname(path), file))),
      networks: cards.map(({ network }) => network),
      passedDevices: vmx.keys.flatMap((key) =>
        /^pciPassthru\d+\.present$/i.test(key) && isOn(vmx, key) ? 'a PCI device' : [],
      ),
    };
    known.set(bytes, config);
    return config;
  } catch (error) {
    if (error instanceof MinimeError) return undefined;
    throw error;
  }
}

/** The key of the first disk on each kind of bus, and the keys of one controller. */
const keys: Record<string, [number, number]> = {
  scsi: [2000, 16],
  ide: [3000, 2],
  sata: [16_000, 30],
  nvme: [32_000, 15],
};

function diskOf(vmx: Vmx, slot: string, file: string): VmConfig['disks'][number] {
  const [, bus = '', controller, unit] = /^(\D+)(\d+):(\d+)$/.exec(slot) ?? [];
  const [first, perController] = keys[bus] ?? [0, 0];
  return {
    key: first + Number(controller) * perController + Number(unit),
    slot,
    file,
    independent: vmx.get(`${slot}.mode`)?.startsWith('independent') === true,
    shared:
      vmx.get(`${slot}.sharing`) === 'multi-writer' ||
      (vmx.get(`${controllerOf(slot)}.sharedBus`) ?? 'none') !== 'none',
    isLocked: isOn(vmx, 'disk.locking', true),
    tracked: isOn(vmx, 'ctkEnabled') && isOn(vmx, `${slot}.ctkEnabled`),
  };
}

export function changeConfig(config: VmConfig, changes: Record<string, string>): VmConfig {
  const bytes = Buffer.from(editVmx(config.bytes, changes));
  const { 'uuid.location': location = config.location, cleanShutdown: _, ...others } = changes;
  if (Object.keys(others).length === 0)
    known.set(bytes, { ...config, bytes, location, version: versionOf(bytes) });
  return readConfig(config.path, bytes) ?? config;
}

export const locationOf = (host: string, vmx: string): string => biosUuid(uuidOf(`${host} ${vmx}`));

const macOf = (uuid: string): string => `00:0c:29${uuid.slice(-6).replace(/../g, ':$&')}`;

/** What a host changes in a VM that is said to be a copy. */
export function settingsOfCopy({ uuid, networks }: VmConfig, unique: number): Record<string, string> {
  const fresh = (what: string): string => uuidOf(`${uuid} ${unique} ${what}`);
  const cards = networks.map((_, index) => [`ethernet${index}.generatedAddress`, macOf(fresh(`${index}`))]);
  return { 'uuid.bios': biosUuid(fresh('')), ...Object.fromEntries(cards) };
}

/** `stem`: the name of its files. `disks`: their names, in the order of their slots. */
export function newVmx(vm: VmDescription, stem: string, disks: readonly string[]): Buffer {
  const uuid = vm.uuid ?? uuidOf(vm.name);
  const tracking = (key: string): [string, string][] => (vm.tracking ? [[key, 'TRUE']] : []);
  const diskSettings = disks.flatMap((file, index): [string, string][] => {
    const slot = `scsi0:${index < 7 ? index : index + 1}`;
    return [
      [`${slot}.present`, 'TRUE'],
      [`${slot}.deviceType`, 'scsi-hardDisk'],
      [`${slot}.fileName`, file],
      ...tracking(`${slot}.ctkEnabled`),
    ];
  });
  const settings = {
    'config.version': '8',
    'virtualHW.version': String(vm.hardwareVersion),
    displayName: vm.name.replace(/[%/\\]/g, encodeURIComponent),
    guestOS: 'debian12-64',
    memSize: String(Math.round(vm.memory * 1024)),
    numvcpus: String(vm.vcpus),
    nvram: `${stem}.nvram`,
    'uuid.bios': biosUuid(uuid),
    'scsi0.present': 'TRUE',
    'scsi0.virtualDev': 'pvscsi',
    ...Object.fromEntries([...diskSettings, ...tracking('ctkEnabled')]),
    'ethernet0.present': 'TRUE',
    'ethernet0.virtualDev': 'vmxnet3',
    'ethernet0.networkName': vm.network,
    'ethernet0.addressType': 'generated',
    'ethernet0.generatedAddress': macOf(uuid),
    'ethernet0.pciSlotNumber': '192',
    ...vm.settings,
  };
  return Buffer.from(editVmx(Buffer.from('.encoding = "UTF-8"\n'), settings));
}
