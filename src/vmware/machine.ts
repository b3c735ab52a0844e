import type { Finding } from '../contract/finding.ts';
import { MiB } from '../util/units.ts';
import { leftBehind } from './leftBehind.ts';
import { unreadable, wholeNumber } from './text.ts';
import { guestUuid } from './uuid.ts';
import { isOn, unescaped, type Vmx } from './vmx.ts';

export interface MachineDisk {
  /** Such as `scsi0:0`, in small letters. */
  slot: string;
  /** As it is written, so it may lead anywhere. */
  file: string;
  /** `ide`, `sata`, `nvme`, or the kind of SCSI controller: `pvscsi`, `lsisas1068`, `lsilogic`, `buslogic`, `virtio` … */
  controller: string;
}

export interface Card {
  /** Such as `ethernet0`. */
  slot: string;
  /** `vmxnet3`, `e1000`, `e1000e`, `vlance` … */
  model: string;
  /** Undefined if VMware has not given it one yet. */
  mac: string | undefined;
  /** Its port group. On Workstation: `bridged`, `nat`, `hostonly` or a name such as `vmnet2`. */
  network: string;
  isConnected: boolean;
  /** VMware's number of its PCI slot, after which Linux names it. */
  pciSlot: number | undefined;
}

/** A VM of another hypervisor, whichever file has described it. */
export interface Machine {
  /** As the admin has named it: any text. */
  name: string;
  /** As its guest sees it. Undefined if it has none yet. */
  uuid: string | undefined;
  /** The admin's notes. */
  annotation: string;
  /** Bytes. */
  memory: number;
  vcpus: number;
  coresPerSocket: number;
  firmware: 'bios' | 'efi';
  secureBoot: boolean;
  isWindows: boolean;
  /** The guest is told when it was rolled back or copied. */
  hasGenerationId: boolean;
  /** The file with the settings of its firmware, as it is written. */
  nvram: string | undefined;
  /** In the order of their slots: SCSI, SATA, NVMe, IDE. */
  disks: MachineDisk[];
  /** The slot of the disk that it boots from. */
  bootDisk: string | undefined;
  hasCdDrive: boolean;
  cards: Card[];
  /** What cannot come along to KVM. An `error` means that it cannot run there. */
  findings: Finding[];
  /** The images in its CD drives. Only an import sets this and what follows: a backup has no CDs. */
  media?: MachineDisk[];
  /** Slots of drives and cards that it tries before `bootDisk`. */
  bootOrder?: string[];
  /** False if `firmware` is only the default. */
  namesFirmware?: boolean;
  /** Its maker writes a UUID into every export, also into an appliance that is meant to be imported many times. */
  mayBeCopied?: boolean;
  /** Default: true for Windows. */
  hasLocalClock?: boolean | undefined;
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/** Every slot that VMware has, which also limits the number of devices. */
const driveSlots = Object.entries({ scsi: [4, 65], sata: [4, 30], nvme: [4, 64], ide: [2, 2] }).flatMap(
  ([bus, [controllers = 0, units = 0]]) =>
    upTo(controllers).flatMap((controller) => upTo(units).map((unit) => `${bus}${controller}:${unit}`)),
);

/** Where a VM may have drives and cards, in their order. */
export interface Slots {
  drives: readonly string[];
  cards: readonly string[];
}

const cardSlots = (count: number): string[] => upTo(count).map((index) => `ethernet${index}`);

const vmwareSlots: Slots = { drives: driveSlots, cards: cardSlots(10) };

/** The slots of a package. It lists its devices, and its maker may allow more of them than VMware does. */
export function slotsOf(drives: readonly string[], cards: number): Slots {
  const buses = ['scsi', 'sata', 'nvme', 'ide'];
  const rank = (slot: string): number => buses.findIndex((bus) => slot.startsWith(bus));
  return {
    drives: drives
      .filter((slot) => rank(slot) >= 0)
      .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true })),
    cards: cardSlots(Math.max(cards, vmwareSlots.cards.length)),
  };
}

const small = (vmx: Vmx, key: string): string | undefined => vmx.get(key)?.trim().toLowerCase() || undefined;

/** `scsi0` for `scsi0:1`. */
export const controllerOf = (slot: string): string => slot.replace(/:.*/, '');

function kindOfDrive(vmx: Vmx, slot: string): 'disk' | 'cd' | 'other' | undefined {
  if (!isOn(vmx, `${slot}.present`) || !isOn(vmx, `${controllerOf(slot)}.present`, true)) return undefined;
  const type = small(vmx, `${slot}.deviceType`) ?? 'disk';
  const file = small(vmx, `${slot}.fileName`) ?? '';
  if (type.includes('cdrom') || file.endsWith('.iso')) return 'cd';
  return type.endsWith('disk') && file !== '' ? 'disk' : 'other';
}

function diskAt(vmx: Vmx, slot: string): MachineDisk {
  const bus = slot.replace(/\d.*/, '');
  const controller = bus === 'scsi' ? (small(vmx, `${controllerOf(slot)}.virtualDev`) ?? 'lsilogic') : bus;
  return { slot, file: vmx.get(`${slot}.fileName`) ?? '', controller };
}

export const cdDrivesOf = (vmx: Vmx, slots = vmwareSlots): MachineDisk[] =>
  slots.drives.filter((slot) => kindOfDrive(vmx, slot) === 'cd').map((slot) => diskAt(vmx, slot));

function networkOf(vmx: Vmx, slot: string): string {
  const type = small(vmx, `${slot}.connectionType`) ?? 'bridged';
  const keys = ['networkName', 'dvs.portgroupId', 'opaqueNetwork.id', ...(type === 'custom' ? ['vnet'] : [])];
  const named = keys.map((key) => vmx.get(`${slot}.${key}`)).find(Boolean);
  return named === undefined ? type : unescaped(named, '%');
}

function cardAt(vmx: Vmx, slot: string): Card {
  const isStatic = small(vmx, `${slot}.addressType`) === 'static';
  const mac = (isStatic ? ['address', 'generatedAddress'] : ['generatedAddress', 'address'])
    .map((key) => small(vmx, `${slot}.${key}`)?.replaceAll('-', ':') ?? '')
    // Neither zeros nor the address of a group.
    .find((address) => /^(?![0:]+$)[\da-f][02468ace](?::[\da-f]{2}){5}$/.test(address));
  const usual = small(vmx, 'guestOS')?.endsWith('64') ? 'e1000' : 'vlance';
  return {
    slot,
    model: small(vmx, `${slot}.virtualDev`) ?? usual,
    mac,
    network: networkOf(vmx, slot),
    isConnected: isOn(vmx, `${slot}.startConnected`, true),
    pciSlot: wholeNumber(vmx.get(`${slot}.pciSlotNumber`)),
  };
}

function amount(vmx: Vmx, key: string, usual: number, most: number): number {
  const text = vmx.get(key);
  const value = text === undefined ? usual : (wholeNumber(text) ?? 0);
  if (value >= 1 && value <= most) return value;
  throw unreadable(
    'The description of the VM',
    `${key} is "${text?.slice(0, 40)}", not a number from 1 to ${most}.`,
  );
}

/** Throws `invalid-input` if its memory or its processors make no sense. */
export function machineOf(vmx: Vmx, slots = vmwareSlots): Machine {
  const name = unescaped(vmx.get('displayName') ?? '', '%').trim() || 'vm';
  const drives = (kind: string): string[] => slots.drives.filter((slot) => kindOfDrive(vmx, slot) === kind);
  const disks = drives('disk');
  const preferred = small(vmx, 'bios.hddOrder')?.split(',') ?? [];
  const firmware = small(vmx, 'firmware') === 'efi' ? 'efi' : 'bios';
  // VMware's BIOS tries IDE first.
  const usual = disks.find((slot) => firmware === 'bios' && slot.startsWith('ide')) ?? disks[0];
  return {
    name,
    uuid: guestUuid(vmx.get('uuid.bios') ?? ''),
    annotation: vmx.get('annotation') ?? '',
    memory: amount(vmx, 'memSize', 32, 2 ** 25) * MiB,
    vcpus: amount(vmx, 'numvcpus', 1, 1024),
    coresPerSocket: wholeNumber(vmx.get('cpuid.coresPerSocket')) || 1,
    firmware,
    secureBoot: firmware === 'efi' && isOn(vmx, 'uefi.secureBoot.enabled'),
    isWindows: /^(?:win|longhorn)/.test(small(vmx, 'guestOS') ?? ''),
    hasGenerationId: vmx.get('vm.genid') !== undefined,
    nvram: vmx.get('nvram') || undefined,
    disks: disks.map((slot) => diskAt(vmx, slot)),
    bootDisk: preferred.map((slot) => slot.trim()).find((slot) => disks.includes(slot)) ?? usual,
    hasCdDrive: drives('cd').length > 0,
    cards: slots.cards.flatMap((slot) => (isOn(vmx, `${slot}.present`) ? cardAt(vmx, slot) : [])),
    findings: leftBehind(vmx, name, { disks, others: drives('other') }),
  };
}
