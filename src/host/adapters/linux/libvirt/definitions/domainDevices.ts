import type { DeviceKind, PassedDevice } from '../../../../../contract/vm/passedDevice.ts';
import {
  attribute,
  change,
  child,
  children,
  element,
  parseXml,
  withAttributes,
  withChildren,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';

/** A device of the host that the definition of a VM names. */
export interface DomainDevice {
  kind: DeviceKind;
  /** As in `PassedDevice`. */
  at: string;
  /** Known from the definition alone for USB devices that it names by vendor and product. */
  type?: string;
  /** The VM starts even if this USB device is missing. */
  isOptional?: true;
}

/** Network cards can be passed through as interfaces too. */
const elements = ['hostdev', 'interface'] as const;

/** All devices that are passed through to the VM, and can be replaced by equal ones of another host. */
export function devicesIn(xml: string): DomainDevice[] {
  const devices = child(parseXml(xml, 'domain'), 'devices');
  return elements.flatMap((name) => children(devices, name)).flatMap((node) => deviceOf(node) ?? []);
}

/** NVMe drives that are disks of the VM. libvirt takes these from the host too. */
export function drivesIn(xml: string): DomainDevice[] {
  return children(child(parseXml(xml, 'domain'), 'devices'), 'disk')
    .filter((disk) => attribute(disk, 'type') === 'nvme')
    .map((disk) => ({ kind: 'pci', at: pciAddress(child(child(disk, 'source'), 'address')) }));
}

/** True if the VM takes over a network interface of the host, and gives it its own MAC address. */
export const takesInterface = (nic: XmlElement): boolean =>
  attribute(nic, 'type') === 'direct' && attribute(child(nic, 'source'), 'mode') === 'passthrough';

/** The names of network interfaces that the VM takes over. */
export const interfacesIn = (xml: string): string[] =>
  children(child(parseXml(xml, 'domain'), 'devices'), 'interface')
    .filter(takesInterface)
    .map((nic) => attribute(child(nic, 'source'), 'dev'));

/** True if the element passes through a device that only its own host has. */
export const isIrreplaceable = (hostdev: XmlElement): boolean => deviceOf(hostdev) === undefined;

function deviceOf(node: XmlElement): DomainDevice | undefined {
  const source = child(node, 'source');
  const address = child(source, 'address');
  const type = attribute(node, 'type');
  switch (type === 'hostdev' ? attribute(address, 'type') : type) {
    case 'pci':
      return { kind: 'pci', at: pciAddress(address) };
    case 'usb':
      return usbDevice(source, address);
    case 'mdev':
      return { kind: 'mdev', at: attribute(address, 'uuid') };
    default:
      return undefined;
  }
}

/** libvirt writes these numbers in hex, but also accepts decimal ones. */
export function pciAddress(address: XmlElement | undefined): string {
  const number = (name: string, digits: number): string =>
    Number(attribute(address, name)).toString(16).padStart(digits, '0');
  return `${number('domain', 4)}:${number('bus', 2)}:${number('slot', 2)}.${number('function', 1)}`;
}

function usbDevice(source: XmlElement | undefined, address: XmlElement | undefined): DomainDevice {
  const id = (name: string): string =>
    Number(attribute(child(source, name), 'id'))
      .toString(16)
      .padStart(4, '0');
  const at = address === undefined ? '' : `${attribute(address, 'bus')}.${attribute(address, 'device')}`;
  const isNamed = child(source, 'vendor') !== undefined;
  return {
    kind: 'usb',
    at,
    ...(isNamed ? { type: usbType(id('vendor'), id('product')) } : {}),
    ...(attribute(source, 'startupPolicy') === 'optional' ? { isOptional: true } : {}),
  };
}

export const usbType = (vendor: string, product: string): string => `USB device ${vendor}:${product}`;

/** Identifies a device on its host. */
export const keyOf = ({ kind, at }: Pick<PassedDevice, 'kind' | 'at'>): string => `${kind} ${at}`;

/** Replaces devices. `moves`: the new place of each device, by `keyOf` its old one. */
export function moveDevices(xml: string, moves: ReadonlyMap<string, string>): string {
  if (moves.size === 0) return xml;
  const move = (one: XmlElement): XmlElement => {
    const device = deviceOf(one);
    const to = device === undefined ? undefined : moves.get(keyOf(device));
    if (device === undefined || to === undefined) return one;
    const address = withAttributes(
      child(one, 'source', 'address') ?? element('address'),
      addressAt(device.kind, to),
    );
    return change(one, { source: (source) => withChildren(source, address) });
  };
  const devices = (all: XmlElement): XmlElement => change(all, { hostdev: move, interface: move });
  return writeXml(change(parseXml(xml, 'domain'), { devices }));
}

function addressAt(kind: DomainDevice['kind'], at: string): Record<string, string | undefined> {
  if (kind === 'mdev') return { uuid: at };
  const [bus, device] = at.split('.');
  if (kind === 'usb') return { bus, device };
  const [domain, pciBus, slot, part] = at.split(/[:.]/).map((number) => `0x${number}`);
  return { domain, bus: pciBus, slot, function: part };
}
