import { limits } from '../../contract/limits.ts';
import { MiB } from '../../util/units.ts';
import { type Part, type Setting, unreadableOvf } from './part.ts';
import { bytesIn } from './units.ts';

/** By `ResourceType`. */
const kinds = {
  3: 'processor',
  4: 'memory',
  5: 'ide',
  6: 'scsi',
  10: 'card',
  14: 'floppy',
  15: 'cd',
  16: 'cd',
  17: 'disk',
  19: 'disk',
  20: 'controller',
  21: 'serial0',
  22: 'parallel0',
  23: 'usb',
  24: 'svga',
  35: 'sound',
} as const;

/** By `ResourceSubType`, since VMware gives these the type "other". */
const vmwareKinds = [
  [/vtpm/, 'vtpm'],
  [/serialport/, 'serial0'],
  [/pci\.?passthrough/, 'pciPassthru0'],
  [/nvdimm/, 'nvdimm0:0'],
  [/soundcard/, 'sound'],
  [/vmci/, 'vmci0'],
] as const;

type Kind = (typeof kinds)[keyof typeof kinds] | (typeof vmwareKinds)[number][1];

/** A device of the VM. */
export interface Item {
  part: Part;
  id: string;
  kind: Kind;
  /** As a `.vmx` calls it. */
  model: string;
}

const models = new Map(
  Object.entries({
    virtualscsi: 'pvscsi',
    lsilogicsas: 'lsisas1068',
    pcnet32: 'vlance',
    virtioscsi: 'virtio-scsi',
    virtio_scsi: 'virtio-scsi',
    'virtio-net': 'virtio',
  }),
);

/** Of a list of alternatives, the first that QEMU has. */
export function modelIn(subType: string): string {
  const words = subType
    .slice(0, 200)
    .toLowerCase()
    .split(/[\s,]+/);
  const all = words.map((word) => models.get(word) ?? word);
  return (
    all.find((one) => /^(?:pvscsi|lsisas1068|virtio.*|vmxnet3|e1000e?|vlance)$/.test(one)) ?? all[0] ?? ''
  );
}

function kindOf(part: Part, type: string, model: string): Kind | undefined {
  const byType: Partial<Record<number, Kind>> = kinds;
  // A logical disk may also be what is in a CD drive.
  if (type === '31' && part.field('HostResource').includes('disk/')) return 'disk';
  if (type === '0' && part.field('Type') === 'tpm') return 'vtpm';
  return vmwareKinds.find(([pattern]) => pattern.test(model))?.[1] ?? byType[Number(type)];
}

/** oVirt also lists what libvirt gives every VM. */
const isUsual = (part: Part): boolean =>
  /^(?:balloon|channel|controller|graphics|video)$/.test(part.offered('Type')[0]?.text ?? '') &&
  part.field('ResourceSubType') === '';

/** The devices of the appliance in this size. Those of an unknown kind stay unread. */
export function itemsOf(hardware: Part, size: string): Item[] {
  const items: Item[] = [];
  const parts = hardware.offered('Item');
  if (parts.length > limits.ovfItems.value)
    throw unreadableOvf(`It describes more than ${limits.ovfItems.value} devices.`);
  for (const part of parts) {
    const sizes = part.get('configuration');
    if (
      isUsual(part) ||
      /^m(?:in|ax)$/.test(part.get('bound')) ||
      (sizes !== '' && !sizes.split(/[\s,]+/).includes(size))
    ) {
      part.settle();
      continue;
    }
    const [id, type] = [part.field('InstanceID'), part.field('ResourceType')];
    const model = modelIn(part.field('ResourceSubType'));
    const kind = kindOf(part, type, model);
    const name = (part.field('ElementName') || part.field('Caption') || model || part.field('Type')).slice(
      0,
      60,
    );
    part.label = kind === undefined ? `${name || 'a device'} (ResourceType ${type})` : name || kind;
    // Without sizes, two devices with one ID are a mistake of the writer, and both count.
    const earlier = items.find(
      (one) => id !== '' && one.id === id && one.kind === kind && (sizes || one.part.get('configuration')),
    );
    if (earlier !== undefined) {
      earlier.part.merge(part);
      earlier.model = model || earlier.model;
    } else if (kind !== undefined) items.push({ part: part.take(), id, kind, model });
  }
  return items;
}

export const ofKind = (items: readonly Item[], ...wanted: Kind[]): Item[] =>
  items.filter(({ kind }) => wanted.includes(kind));

/** oVirt numbers its models. */
const numberedCards = [undefined, 'rtl8139', 'e1000', 'virtio'];

function cardSettings({ part, model }: Item, index: number): Setting[] {
  return Object.entries({
    present: 'true',
    virtualDev: numberedCards[Number(model)] ?? (model || 'e1000'),
    networkName: part.field('Connection'),
    address: withColons(part.field('MACAddress') || part.field('Address')),
    startConnected: part.field('AutomaticAllocation') || part.field('Linked') || 'true',
    pciSlotNumber: part.field('slotInfo.pciSlotNumber'),
  }).map(([key, value]) => [`ethernet${index}.${key}`, value]);
}

export const withColons = (mac: string): string =>
  /^[\da-f]{12}$/i.test(mac) ? mac.replace(/..(?!$)/g, '$&:') : mac;

/** All but the drives, as a `.vmx` would have them. */
export function deviceSettings(items: readonly Item[]): Setting[] {
  const cpu = ofKind(items, 'processor').at(-1)?.part;
  const memory = ofKind(items, 'memory').at(-1)?.part;
  if (memory === undefined) throw unreadableOvf('It does not say how much memory the VM has.');
  const units = memory.field('AllocationUnits') || memory.field('VirtualQuantityUnits');
  const inSockets = Number(cpu?.field('num_of_sockets')) * Number(cpu?.field('cpu_per_socket'));
  const leftOut = ofKind(items, 'serial0', 'parallel0', 'sound', 'vtpm', 'pciPassthru0', 'nvdimm0:0');
  for (const { part } of leftOut) part.settle();
  // VMware writes "false" for these, though every VM has them.
  for (const { part } of ofKind(items, 'usb', 'svga', 'vmci0')) part.one('AutomaticAllocation');
  return [
    ['memSize', String(Math.ceil((Number(memory.field('VirtualQuantity')) * bytesIn(units, MiB)) / MiB))],
    ['numvcpus', cpu?.field('VirtualQuantity') || String(inSockets || '')],
    ['cpuid.coresPerSocket', cpu?.field('CoresPerSocket') || cpu?.field('cpu_per_socket') || ''],
    ...leftOut.map(({ kind }): Setting => [`${kind}.present`, 'true']),
    ...ofKind(items, 'card').flatMap(cardSettings),
  ];
}
