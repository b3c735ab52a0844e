import { isDeepStrictEqual } from 'node:util';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { PassedDevice } from '../../../../../contract/vm/passedDevice.ts';
import type { DefineOptions, VmContent, VmDisk, VmSpec } from '../../../../ports/hypervisor.ts';
import {
  type DomainDevice,
  devicesIn,
  drivesIn,
  interfacesIn,
  keyOf,
  moveDevices,
} from '../definitions/domainDevices.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { mountsNow } from '../definitions/realPath.ts';
import { qemuProcesses } from '../processes/processes.ts';
import { identityOfBlock } from './blockIdentity.ts';
import { type HostDevice, hostDevices, openDevices, typeAt } from './hostDevices.ts';
import { hasAddress } from './hostUse.ts';
import {
  type DiskSources,
  differenceOf,
  disksStillUsed,
  identifyDisk,
  isServer,
  remedyFor,
} from './sameDisk.ts';

export interface DeviceSources extends DiskSources {
  /** All devices of this host that VMs can have for themselves. */
  devices(): Promise<HostDevice[]>;
  /** What this host has at that place. Undefined if nothing that could be passed through. */
  typeAt(device: Pick<DomainDevice, 'kind' | 'at'>): Promise<string | undefined>;
  /** True if this host has an address on that network interface. */
  hasAddress(card: string): boolean;
}

export const linuxDevices: DeviceSources = {
  devices: async () => await hostDevices(await openDevices((await qemuProcesses()).map(({ pid }) => pid))),
  typeAt: (device) => typeAt(device),
  blockIdentity: (path) => identityOfBlock(path),
  mounts: mountsNow,
  isServer,
  hasAddress: (card) => hasAddress(card),
};

/**
 * Says what the devices are that a definition names only by their place on this host. An equal device of
 * another host usually has another place. Leaves out those that the VM can do without.
 */
export async function identifyDevices(
  xml: string,
  { hostDevices: passed, disks }: Pick<VmSpec, 'hostDevices' | 'disks'>,
  sources: DeviceSources = linuxDevices,
): Promise<PassedDevice[]> {
  const found: PassedDevice[] = [];
  for (const device of passed.length === 0 ? [] : devicesIn(xml)) {
    if (device.isOptional === true) continue;
    const type = device.type ?? (await sources.typeAt(device));
    if (type !== undefined) found.push({ kind: device.kind, at: device.at, type });
  }
  for (const disk of disks) {
    const identified = await identifyDisk(disk, sources);
    if (identified !== undefined) found.push(identified);
  }
  return found;
}

/** Everything that a VM takes from its host, with its place there. */
const takenBy = (xml: string): { devices: DomainDevice[]; interfaces: string[] } => ({
  devices: [...devicesIn(xml), ...drivesIn(xml)],
  interfaces: interfacesIn(xml),
});

/** Gives VMs free devices of this host, and never one that this host uses itself. */
export class DevicePlacer {
  readonly #sources: DeviceSources;
  /** By uuid of the VM. A VM that has not started yet does not show that it uses them. */
  readonly #given = new Map<string, ReadonlySet<string>>();

  constructor(sources: DeviceSources = linuxDevices) {
    this.#sources = sources;
  }

  /**
   * Returns the definition with equal, free devices of this host in place of those that it names. Rejects with
   * `conflict` if there are too few, if the VM would take something that this host uses, or if a disk is another
   * one here. `present`: the VM's definition on this host, if it may keep its devices. `disks`: those of the
   * definition, with the files or devices behind volumes.
   */
  async place(
    uuid: string,
    content: VmContent,
    {
      present,
      isRestore = false,
      disks = parseDomain(content.xml).disks,
    }: DefineOptions & { present?: string; disks?: readonly VmDisk[] } = {},
  ): Promise<VmContent> {
    const { xml, devices: identified = [] } = content;
    const compared = disksStillUsed(identified, disks);
    // A restore has written its files where the admin wants them.
    await this.checkDisks(compared.filter(({ kind }) => !isRestore || kind !== 'file'));
    const { devices, interfaces } = takenBy(xml);
    if (devices.length + interfaces.length === 0) return content;
    // While the VM is off, this host may use them.
    if (present !== undefined && isDeepStrictEqual(takenBy(present), { devices, interfaces })) return content;
    for (const card of interfaces) {
      if (this.#sources.hasAddress(card)) throw notFree(`the network interface ${card}`);
    }
    if (devices.length === 0) return content;
    const here = await this.#sources.devices();
    const types = new Map(identified.map((device) => [keyOf(device), device.type]));
    const claimed = new Set([...this.#given].flatMap(([other, keys]) => (other === uuid ? [] : [...keys])));
    const given = new Set<string>();
    const moves = new Map<string, string>();
    for (const named of devices) {
      const device = { ...named, type: named.type ?? types.get(keyOf(named)) };
      const best = bestFor(device, here, { claimed, given });
      if (best === undefined) {
        mayStay(device, here, isRestore);
        continue;
      }
      given.add(keyOf(best));
      // A USB device without a place is named by its type, and libvirt finds it.
      if (device.at !== '' && best.at !== device.at) moves.set(keyOf(device), best.at);
    }
    this.#given.set(uuid, given);
    return { ...content, xml: moveDevices(xml, moves) };
  }

  /** Rejects with `conflict` if one of these disks is another one on this host. */
  async checkDisks(disks: readonly PassedDevice[]): Promise<void> {
    for (const disk of disks) {
      const difference = await differenceOf(disk, this.#sources);
      if (difference !== undefined) throw anotherDisk(disk, difference);
    }
  }
}

type Wanted = Omit<DomainDevice, 'type'> & { type: string | undefined };

/** An equal, free device: the one at the same place if possible, and one that no other VM was given. */
function bestFor(
  { kind, at, type }: Wanted,
  here: readonly HostDevice[],
  { claimed, given }: { claimed: ReadonlySet<string>; given: ReadonlySet<string> },
): HostDevice | undefined {
  const rank = (one: HostDevice): number => (claimed.has(keyOf(one)) ? 2 : 0) + (one.at === at ? 0 : 1);
  return here
    .filter((one) => one.isFree && one.kind === kind && one.type === type && !given.has(keyOf(one)))
    .sort((a, b) => rank(a) - rank(b))[0];
}

/**
 * Throws unless the definition may name this device although no free one replaces it. A restored VM may: an
 * admin starts it, and its devices may be in use only now, by the original.
 */
function mayStay(device: Wanted, here: readonly HostDevice[], isRestore: boolean): void {
  const { type, isOptional = false } = device;
  const there = here.find((one) => keyOf(one) === keyOf(device));
  const isOther = type !== undefined && there !== undefined && there.type !== type;
  if (type !== undefined && !isOptional && (!isRestore || isOther)) throw noneFree(type);
  // libvirt finds USB devices by their type, also if another place is named.
  const found = here.filter((one) => one === there || (device.kind === 'usb' && one.type === type));
  const used = found.find(({ isOfHost, isFree }) => (isRestore ? isOfHost : !isFree));
  if (used !== undefined) throw notFree(`the ${used.type} at ${used.at}`, used);
}

const noneFree = (type: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `This host has no free ${type}.`,
    cause: 'The VM needs one for itself.',
    remedy: 'Free one here, or start the VM on a host that has one.',
  });

const notFree = (what: string, device?: HostDevice): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM would take ${what} from this host, where it is not free.`,
    cause: 'The host itself or another VM uses it. Another host may have one for the VM at the same place.',
    remedy:
      device?.kind === 'pci'
        ? `Remove it from the VM. Or, if the VM is to have this one, reserve it: driverctl set-override ${device.at} vfio-pci.`
        : 'Remove it from the VM, or stop using it on this host.',
  });

const anotherDisk = ({ kind, at }: PassedDevice, difference: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message:
      kind === 'file'
        ? `The shared storage of ${at} is not mounted on this host.`
        : `${at} is another disk on this host.`,
    cause: `It is ${difference}. The VM would run with the wrong data.`,
    remedy: remedyFor(kind),
  });
