import { attribute, children, text, type XmlElement } from '../../../../../util/xml.ts';

/** Collects what was changed in a definition, in sentences. */
export type Say = (note: string) => void;

/** One of QEMU's descriptions of UEFI firmware, whose files are raw. */
export interface Firmware {
  code: string;
  template: string;
  /** The content of `template`. */
  variables: Buffer;
  features: readonly string[];
}

/** What this host offers to one VM. */
export interface Offer {
  /** `<host>` of `virsh capabilities`. */
  host: XmlElement | undefined;
  /** `virsh domcapabilities` for the VM's emulator and machine type. */
  domain: XmlElement | undefined;
  /** Of QEMU. Undefined if it does not tell. */
  devices: ReadonlySet<string> | undefined;
  /** Best first. */
  firmwares: readonly Firmware[];
  /** Undefined if there is no such file. */
  sizeOf: (path: string) => number | undefined;
  /** True if libvirt says that this host cannot provide the VM's CPU. */
  lacksCpu: boolean;
}

/** True only if libvirt lists what it has there, and `value` is not among it. Older versions list less. */
export function isUnlisted(part: XmlElement | undefined, name: string, value: string): boolean {
  const list = children(part, 'enum').find((one) => attribute(one, 'name') === name);
  return list !== undefined && !children(list, 'value').map(text).includes(value);
}
