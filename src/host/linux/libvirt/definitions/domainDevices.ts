import type { DeviceKind, PassedDevice } from '../../../../contract/vm/passedDevice.ts';
import { attribute, child, children, parseXml, writeXml, type XmlNode } from '../../../util/xml.ts';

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
  return elements.flatMap((name) => children(devices, name)).flatMap((element) => deviceOf(element) ?? []);
}

/** NVMe drives that are disks of the VM. libvirt takes these from the host too. */
export function drivesIn(xml: string): DomainDevice[] {
  return children(child(parseXml(xml, 'domain'), 'devices'), 'disk')
    .filter((disk) => attribute(disk, 'type') === 'nvme')
    .map((disk) => ({ kind: 'pci', at: pciAddress(child(child(disk, 'source'), 'address')) }));
}

/** True if the VM takes over a network interface of the host, and gives it its own MAC address. */
export const takesInterface = (nic: XmlNode): boolean =>
  attribute(nic, 'type') === 'direct' && attribute(child(nic, 'source'), 'mode') === 'passthrough';

/** The names of network interfaces that the VM takes over. */
export const interfacesIn = (xml: string): string[] =>
  children(child(parseXml(xml, 'domain'), 'devices'), 'interface')
    .filter(takesInterface)
    .map((nic) => attribute(child(nic, 'source'), 'dev'));

/** True if the element passes through a device that only its own host has. */
export const isIrreplaceable = (hostdev: XmlNode): boolean => deviceOf(hostdev) === undefined;

function deviceOf(element: XmlNode): DomainDevice | undefined {
  const source = child(element, 'source');
  const address = child(source, 'address');
  const type = attribute(element, 'type');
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
export function pciAddress(address: XmlNode | undefined): string {
  const number = (name: string, digits: number): string =>
    Number(attribute(address, name)).toString(16).padStart(digits, '0');
  return `${number('domain', 4)}:${number('bus', 2)}:${number('slot', 2)}.${number('function', 1)}`;
}

function usbDevice(source: XmlNode | undefined, address: XmlNode | undefined): DomainDevice {
  const id = (name: string): string =>
    Number(attribute(child(source, name), 'id'))
      .toString(16)
      .padStart(4, '0');
  const at = address === undefined ? '' : `${attribute(address, 'bus')}.${attribute(address, 'device')}`;
  const isNamed = child(source, 'vendor') !== undefined;
  return {
    ...{ kind: 'usb', at },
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
  const domain = parseXml(xml, 'domain');
  const devices = child(domain, 'devices');
  const moved = elements.flatMap((name) => {
    const there = children(devices, name);
    return there.length === 0 ? [] : [[name, there.map((element) => moveDevice(element, moves))]];
  });
  return writeXml('domain', { ...domain, devices: { ...devices, ...Object.fromEntries(moved) } });
}

function moveDevice(element: XmlNode, moves: ReadonlyMap<string, string>): XmlNode {
  const device = deviceOf(element);
  const to = device === undefined ? undefined : moves.get(keyOf(device));
  if (device === undefined || to === undefined) return element;
  const source = child(element, 'source');
  const address = { ...child(source, 'address'), ...addressAt(device.kind, to) };
  return { ...element, source: { ...source, address } };
}

function addressAt(kind: DomainDevice['kind'], at: string): XmlNode {
  switch (kind) {
    case 'pci': {
      const [domain, bus, slot, part] = at.split(/[:.]/).map((number) => `0x${number}`);
      return { '@domain': domain, '@bus': bus, '@slot': slot, '@function': part };
    }
    case 'usb': {
      const [bus, device] = at.split('.');
      return { '@bus': bus, '@device': device };
    }
    case 'mdev':
      return { '@uuid': at };
  }
}
