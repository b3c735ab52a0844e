import { attribute, child, children, parseXml, type XmlElement } from '../../../../../util/xml.ts';
import type { VmDisk, VmSource } from '../../../../ports/hypervisor.ts';

/** A `<disk>` of libvirt, for backups, restores and protection alike. */
export interface Disk extends VmDisk {
  element: XmlElement;
  /** The kind of its source, in libvirt's words. */
  type: string;
  format: string;
  isReadOnly: boolean;
  /** Other VMs may write to it too. */
  isShareable: boolean;
  /** `<encryption>`, if the hypervisor encrypts it. */
  encryption: XmlElement | undefined;
  /** Size of a sector as the guest sees it, if the definition says. */
  sectorBytes: number | undefined;
  /** Options that are not in `diskOptions`, and so may change what the guest sees. */
  unknown: string[];
}

const words = (text: string): string[] => text.trim().split(/\s+/);

/**
 * Every element and attribute of `<disk>` and of its `<source>` in libvirt's schema. Those of `content` decide what the guest
 * sees, so whoever opens a disk without libvirt must follow them, or refuse the disk.
 */
export const diskOptions = {
  content: words(`
    @type @device driver source backingStore auth encryption
    source/@file source/@dev source/@dir source/@pool source/@volume source/@mode source/@fdgroup source/@type source/@path
    source/@managed source/@namespace source/address source/slices source/encryption source/dataStore
    source/@protocol source/@name source/@query source/@tls source/@tlsHostname source/host source/auth source/config
    source/snapshot source/initiator source/identity source/knownHosts source/cookies source/ssl`),
  other: words(`
    @model @rawio @sgio @snapshot target readonly shareable transient mirror boot backenddomain serial wwn vendor product
    geometry blockio iotune throttlefilters alias acpi address privateData diskSecretsPlacement
    source/@index source/@startupPolicy source/seclabel source/reservations source/reconnect source/readahead
    source/timeout source/privateData`),
};
const known = new Set(Object.values(diskOptions).flat());

const optionsOf = (node: XmlElement | undefined, prefix = ''): string[] => [
  ...Object.keys(node?.attributes ?? {}).map((name) => `${prefix}@${name}`),
  ...children(node).map(({ tag }) => `${prefix}${tag}`),
];

export const disksIn = (domain: XmlElement | string): Disk[] =>
  children(child(typeof domain === 'string' ? parseXml(domain, 'domain') : domain, 'devices'), 'disk').map(
    describeDisk,
  );

export function describeDisk(element: XmlElement): Disk {
  const source = child(element, 'source');
  return {
    ...vmDiskOf(element),
    element,
    type: attribute(element, 'type') || 'file',
    format: formatOf(element),
    isReadOnly: child(element, 'readonly') !== undefined,
    isShareable: child(element, 'shareable') !== undefined,
    encryption: encryptionOf(element),
    sectorBytes: Number(attribute(child(element, 'blockio'), 'logical_block_size')) || undefined,
    unknown: [...optionsOf(element), ...optionsOf(source, 'source/')].filter((option) => !known.has(option)),
  };
}

/** The part that decides which hosts can use the disk. */
export function vmDiskOf(disk: XmlElement): VmDisk {
  const device = attribute(disk, 'device');
  const policy = attribute(child(disk, 'source'), 'startupPolicy');
  const below = imagesBelow(disk);
  return {
    target: attribute(child(disk, 'target'), 'dev'),
    device: device === 'cdrom' || device === 'floppy' || device === 'lun' ? device : 'disk',
    optional: policy === 'optional',
    ...(policy === 'requisite' ? { optionalLive: true as const } : {}),
    source: sourceOf(disk),
    ...(below.length === 0 ? {} : { below }),
  };
}

function imagesBelow(disk: XmlElement): string[] {
  const image = child(disk, 'backingStore');
  const source = child(image, 'source');
  const path = attribute(source, 'file') || attribute(source, 'name');
  return image === undefined || path === '' ? [] : [path, ...imagesBelow(image)];
}

/* A layer is a `<disk>`, a `<backingStore>` or a `<dataStore>`: each has a type, a format and a source. */

export const formatOf = (layer: XmlElement): string =>
  attribute(child(layer, 'driver') ?? child(layer, 'format'), 'type') || 'raw';

/** Its place depends on the version of libvirt. */
export const encryptionOf = (layer: XmlElement): XmlElement | undefined =>
  child(layer, 'source', 'encryption') ?? child(layer, 'encryption');

/** Undefined for an empty drive. */
export function sourceOf(layer: XmlElement): VmSource | undefined {
  const source = child(layer, 'source');
  if (source === undefined) return undefined;
  const of = (name: string): string => attribute(source, name);
  const present = (kind: 'file' | 'block', path: string): VmSource | undefined =>
    path === '' ? undefined : { kind, path };
  const type = attribute(layer, 'type') || 'file';
  switch (type) {
    case 'file':
      return present('file', of('file'));
    case 'dir':
      return present('file', of('dir'));
    case 'block':
      return present('block', of('dev'));
    case 'network':
      return { kind: 'network', protocol: of('protocol'), name: of('name') };
    case 'volume':
      return { kind: 'volume', pool: of('pool'), volume: of('volume') };
    default:
      return { kind: 'unknown', text: `a disk of type ${type}` };
  }
}

/** The file or device of a source. Undefined for any other. */
export const pathOf = (source: VmSource | undefined): string | undefined =>
  source?.kind === 'file' || source?.kind === 'block' ? source.path : undefined;
