import type { Finding } from '../contract/finding.ts';
import { limits } from '../contract/limits.ts';
import { MiB } from '../util/units.ts';
import { firstOf } from '../util/words.ts';
import { attribute, child, children, findAll, parseAll, text, type XmlElement } from '../util/xml.ts';
import { type Machine, machineOf } from './machine.ts';
import { textOf, unreadable, wholeNumber } from './text.ts';
import { vmxOf } from './vmx.ts';

export interface OvfDisk {
  /** As it is written. Undefined for a disk that begins empty. */
  file: string | undefined;
  /** Bytes. 0 if only its file tells. */
  capacity: number;
  isGzipped: boolean;
  /** The file is cut into `FILE.000000000`, `FILE.000000001` … */
  isChunked: boolean;
}

type Setting = readonly [key: string, value: string];

const what = 'The .ovf file';
/** `ResourceType` in the standard. */
const types = { cpu: '3', memory: '4', ide: '5', scsi: '6', card: '10', disk: '17', otherStorage: '20' };
const cdDrives = ['15', '16'];

/** Each writer chooses its own prefixes. */
const local = (name: string): string => name.slice(name.indexOf(':') + 1);
const withoutPrefixes = (node: XmlElement): XmlElement => ({
  ...node,
  tag: local(node.tag),
  attributes: Object.fromEntries(
    Object.entries(node.attributes).map(([name, value]) => [local(name), value]),
  ),
  children: node.children.map(withoutPrefixes),
});

function envelopeOf(bytes: Uint8Array): XmlElement {
  const document = textOf(bytes, what, limits.ovfFile).text;
  let envelope: XmlElement | undefined;
  try {
    envelope = parseAll(document, true).find(({ tag }) => local(tag) === 'Envelope');
  } catch {
    throw unreadable(what, 'It is not well-formed XML, or nested too deeply.');
  }
  if (envelope === undefined) throw unreadable(what, 'It has no <Envelope>.');
  return withoutPrefixes(envelope);
}

const field = (item: XmlElement | undefined, name: string): string => text(child(item, name));
const configOf = (node: XmlElement | undefined, key: string): string | undefined =>
  children(node, 'Config').find((one) => attribute(one, 'key') === key)?.attributes.value;

/** `byte * 2^20`, or a word such as `MegaBytes`. */
function bytesIn(units: string, usual: number): number {
  const [, base, power] = /^byte\*(2|10)\^(\d\d?)$/i.exec(units.replace(/\s/g, '')) ?? [];
  if (base !== undefined) return Number(base) ** Number(power);
  return units === '' ? usual : 1024 ** ('KMGT'.indexOf(units.charAt(0).toUpperCase()) + 1);
}

/** Of an appliance that comes in several sizes, those of its default size. */
function itemsOf(envelope: XmlElement, hardware: XmlElement | undefined): XmlElement[] {
  const sizes = children(child(envelope, 'DeploymentOptionSection'), 'Configuration');
  const size = attribute(sizes.find((one) => attribute(one, 'default') === 'true') ?? sizes[0], 'id');
  const items = children(hardware).filter(
    ({ tag, attributes: { bound = 'normal', configuration } }) =>
      tag.endsWith('Item') && bound === 'normal' && (configuration?.split(/\s+/).includes(size) ?? true),
  );
  if (items.length > 1000) throw unreadable(what, 'It describes more than 1000 devices.');
  return items;
}

function busOf(controller: XmlElement | undefined): string {
  const type = field(controller, 'ResourceType');
  if (type === types.ide) return 'ide';
  if (type === types.scsi) return 'scsi';
  return /nvme/i.test(field(controller, 'ResourceSubType')) ? 'nvme' : 'sata';
}

const models: Readonly<Record<string, string>> = {
  virtualscsi: 'pvscsi',
  lsilogicsas: 'lsisas1068',
  pcnet32: 'vlance',
};
function modelOf(item: XmlElement | undefined): string {
  const model = field(item, 'ResourceSubType').toLowerCase();
  return Object.hasOwn(models, model) ? (models[model] ?? model) : model;
}

function cardSettings(item: XmlElement, index: number): Setting[] {
  const settings = {
    present: 'true',
    virtualDev: modelOf(item) || 'e1000',
    networkName: field(item, 'Connection'),
    address: field(item, 'Address'),
    startConnected: field(item, 'AutomaticAllocation') || 'true',
    pciSlotNumber: configOf(item, 'slotInfo.pciSlotNumber') ?? '',
  };
  return Object.entries(settings).map(([key, value]) => [`ethernet${index}.${key}`, value]);
}

/** `${KEY}` stands for the value of a property. */
function filledIn(envelope: XmlElement, written: string): string {
  const key = /^\$\{(.*)\}$/.exec(written)?.[1];
  if (key === undefined) return written;
  return attribute(
    findAll(envelope, (one) => one.tag === 'Property' && attribute(one, 'key') === key)[0],
    'value',
  );
}

function diskOf(envelope: XmlElement, item: XmlElement): OvfDisk {
  const [, kind, id = ''] = /\/(disk|file)\/(.*)$/.exec(field(item, 'HostResource')) ?? [];
  const disk = children(child(envelope, 'DiskSection'), 'Disk').find(
    (one) => attribute(one, 'diskId') === id,
  );
  const fileId = kind === 'file' ? id : disk?.attributes.fileRef;
  const file = children(child(envelope, 'References'), 'File').find((one) => attribute(one, 'id') === fileId);
  const capacity =
    (wholeNumber(filledIn(envelope, attribute(disk, 'capacity'))) ?? 0) *
    bytesIn(attribute(disk, 'capacityAllocationUnits'), 1);
  const name = field(item, 'ElementName').slice(0, 100) || id.slice(0, 100);
  if ((fileId === undefined ? capacity === 0 : file === undefined) || capacity > 2 ** 46)
    throw unreadable(what, `The disk "${name}" has neither a file nor a size of up to 64 TiB.`);
  if (attribute(disk, 'parentRef') !== '')
    throw unreadable(what, `The disk "${name}" builds on another one.`);
  return {
    file: file?.attributes.href,
    capacity: Math.ceil(capacity / 512) * 512,
    isGzipped: attribute(file, 'compression') === 'gzip',
    isChunked: attribute(file, 'chunkSize') !== '',
  };
}

/** The drives by their slots, as a `.vmx` would have them. */
function drivesIn(items: readonly XmlElement[]): Map<string, { item: XmlElement; model: string }> {
  const drives = new Map<string, { item: XmlElement; model: string }>();
  const typeOf = (item: XmlElement): string => field(item, 'ResourceType');
  const controllers = items.filter((item) =>
    [types.ide, types.scsi, types.otherStorage].includes(typeOf(item)),
  );
  for (const item of items.filter((one) => [types.disk, ...cdDrives].includes(typeOf(one)))) {
    const parent = controllers.find((one) => field(one, 'InstanceID') === field(item, 'Parent'));
    const bus = busOf(parent);
    const position = controllers.filter((one) => busOf(one) === bus).findIndex((one) => one === parent);
    const controller = `${bus}${wholeNumber(field(parent, 'Address')) ?? Math.max(position, 0)}`;
    let unit = wholeNumber(field(item, 'AddressOnParent')) ?? 0;
    while (drives.has(`${controller}:${unit}`)) unit++;
    drives.set(`${controller}:${unit}`, { item, model: modelOf(parent) });
  }
  return drives;
}

function settingsOf(system: XmlElement, hardware: XmlElement | undefined, items: XmlElement[]): Setting[] {
  const ofType = (type: string): XmlElement[] => items.filter((item) => field(item, 'ResourceType') === type);
  const cpu = ofType(types.cpu).at(-1);
  const memory = ofType(types.memory).at(-1);
  const memoryBytes =
    Number(field(memory, 'VirtualQuantity')) * bytesIn(field(memory, 'AllocationUnits'), MiB);
  const os = child(system, 'OperatingSystemSection');
  const has = (kind: RegExp): string => String(items.some((item) => kind.test(modelOf(item))));
  return [
    ...Object.entries({
      displayName: field(system, 'Name') || attribute(system, 'id'),
      annotation: text(child(system, 'AnnotationSection', 'Annotation')),
      guestOS: attribute(os, 'osType') || field(os, 'Description').replace(/^Microsoft /, ''),
      memSize: String(Math.ceil(memoryBytes / MiB)),
      numvcpus: field(cpu, 'VirtualQuantity') || '1',
      'cpuid.coresPerSocket': field(cpu, 'CoresPerSocket'),
      firmware: configOf(hardware, 'firmware') ?? '',
      'uefi.secureBoot.enabled': configOf(hardware, 'bootOptions.efiSecureBootEnabled') ?? '',
      'uuid.bios': configOf(hardware, 'uuid') ?? '',
      'vtpm.present': has(/vtpm/),
      'serial0.present': has(/serialport/),
      'pciPassthru0.present': has(/pcipassthrough/),
    }),
    ...ofType(types.card).flatMap(cardSettings),
  ];
}

function askedFor(system: XmlElement, name: string): Finding[] {
  const keys = children(system, 'ProductSection')
    .flatMap((section) => children(section, 'Property'))
    .map((property) => attribute(property, 'key').slice(0, 100));
  if (keys.length === 0) return [];
  return [
    {
      id: 'vmware-ovf-properties',
      severity: 'warning',
      subject: name,
      title: `${name} does not get the settings that VMware asks for when it deploys it: ${firstOf(keys, 5)}.`,
      remedy: 'Make them in the guest, or see what its maker offers for KVM.',
    },
  ];
}

/** The one VM in an `.ovf`, and its disks by their slots. Throws `invalid-input`. */
export function parseOvf(bytes: Uint8Array): { machine: Machine; disks: Map<string, OvfDisk> } {
  const envelope = envelopeOf(bytes);
  const [system, ...others] = findAll(envelope, ({ tag }) => tag === 'VirtualSystem');
  if (system === undefined || others.length > 0)
    throw unreadable(
      what,
      `It describes ${system === undefined ? 'no VM' : 'several VMs. Export each by itself'}.`,
    );
  const hardware = child(system, 'VirtualHardwareSection');
  const items = itemsOf(envelope, hardware);
  const settings = settingsOf(system, hardware, items);
  const disks = new Map<string, OvfDisk>();
  for (const [slot, { item, model }] of drivesIn(items)) {
    const disk = field(item, 'ResourceType') === types.disk ? diskOf(envelope, item) : undefined;
    if (disk !== undefined) disks.set(slot, disk);
    settings.push(
      [`${slot}.present`, 'true'],
      [`${slot}.deviceType`, disk === undefined ? 'cdrom-image' : 'disk'],
      [`${slot}.fileName`, disk?.file ?? '(empty)'],
      [slot.replace(/:.*/, '.virtualDev'), model],
    );
  }
  const machine = machineOf(vmxOf(settings));
  if (machine.disks.length < disks.size)
    throw unreadable(what, 'A disk is at a place that VMware does not have.');
  return {
    machine: { ...machine, findings: [...machine.findings, ...askedFor(system, machine.name)] },
    disks,
  };
}

/** The checksums in the `.mf` of an OVF package. Throws `invalid-input`. */
export function parseManifest(bytes: Uint8Array): { file: string; algorithm: string; digest: string }[] {
  const lines = textOf(bytes, 'The manifest', limits.ovfFile).text.split(/[\r\n]+/);
  return lines
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .map((line) => {
      const [, bits, file = '', digest = ''] =
        /^SHA(?:2?-)?(1|256|512) ?\((.{1,1000})\) ?= ?([\da-f]{40,128})$/i.exec(line) ?? [];
      if (bits === undefined)
        throw unreadable('The manifest', `This is not a checksum: ${line.slice(0, 200)}`);
      return { file, algorithm: `sha${bits}`, digest: digest.toLowerCase() };
    });
}
