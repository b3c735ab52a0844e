import { MinimeError } from '../../../../contract/errors.ts';
import {
  attribute,
  change,
  child,
  element,
  parseAll,
  withAttributes,
  withChildren,
  without,
  withText,
  writeXml,
  type XmlElement,
} from '../../../../util/xml.ts';
import type { ServedImage } from '../../images/image.ts';

export interface Change {
  /**
   * For a copy beside the original; libvirt chooses new MAC addresses for it. Undefined if it stays the same
   * VM.
   */
  copy?: { uuid: string; name: string };
  /** New image files by target. */
  disks: ReadonlyMap<string, NewDisk>;
  /** Path for the UEFI variables, if the VM has any. */
  nvramPath: string;
  /**
   * True if the VM is to wait or pause, instead of getting errors, when this host stops serving a disk below
   * its own for a moment.
   */
  isPatient?: boolean;
}

interface NewDisk {
  path: string;
  format: string;
  below?: ServedImage | undefined;
  /** The `<secret>` with which LUKS encrypts it. */
  encryptedWith?: XmlElement | undefined;
  /** Set if `path` is a block device. */
  device?: object;
}

/** How long QEMU tries to connect again, in seconds. libvirt before 9.1 ignores it. */
const reconnectS = 300;

/**
 * Returns the definition with other disks. Disks that are not named, and CD-ROMs, stay as they were. Throws
 * `storage` if the XML is not a domain.
 */
export function changeDefinition(xml: string, { copy, disks, nvramPath, isPatient = false }: Change): string {
  const domain = storedDomain(xml);
  const disk = (one: XmlElement): XmlElement => {
    const file = disks.get(attribute(child(one, 'target'), 'dev'));
    return file === undefined ? one : replaceDisk(one, file, isPatient);
  };
  const nvram = (one: XmlElement): XmlElement =>
    withText(withAttributes(one, { type: undefined }), nvramPath);
  const changed = change(copy === undefined ? domain : asNewVm(domain, copy), {
    // From a new ID the guest learns that it was rolled back or copied, which domain controllers need to know.
    genid: () => element('genid'),
    os: (os) => change(os, { nvram }),
    devices: (devices) => change(devices, { disk }),
  });
  return writeXml(changed);
}

/** Throws `storage` if the definition in a restore point is no domain. */
export function storedDomain(xml: string): XmlElement {
  const domain = parseAll(xml).find(({ tag }) => tag === 'domain');
  if (domain !== undefined) return domain;
  throw new MinimeError({ kind: 'storage', message: 'The definition in this restore point is no domain.' });
}

/** With another name and UUID, and without MAC addresses. */
export function asNewVm(domain: XmlElement, { uuid, name }: { uuid: string; name: string }): XmlElement {
  // libvirt refuses a VM whose firmware reports a different UUID.
  const entry = (one: XmlElement): XmlElement =>
    attribute(one, 'name') === 'uuid' ? withText(one, uuid) : one;
  return change(domain, {
    uuid: (one) => withText(one, uuid),
    name: (one) => withText(one, name),
    sysinfo: (sysinfo) => change(sysinfo, { system: (system) => change(system, { entry }) }),
    devices: (devices) => change(devices, { interface: (nic) => without(nic, 'mac') }),
  });
}

/** What the definition says about the old image (its chain, a key, a pool) does not apply to the new one. */
function replaceDisk(
  disk: XmlElement,
  { path, format, below, encryptedWith, device }: NewDisk,
  isPatient: boolean,
): XmlElement {
  const waits = isPatient && below !== undefined;
  const driver = child(disk, 'driver') ?? element('driver', { name: 'qemu' });
  const policy = driver.attributes.error_policy ?? (waits ? 'stop' : undefined);
  return withChildren(
    withAttributes(without(disk, 'source', 'backingStore', 'mirror', 'auth', 'encryption', 'shareable'), {
      type: device === undefined ? 'file' : 'block',
      device: 'disk',
      rawio: undefined,
      sgio: undefined,
    }),
    withAttributes(
      format === 'qcow2'
        ? driver
        : withAttributes(without(driver, 'metadata_cache'), { discard_no_unref: undefined }),
      { type: format, error_policy: policy },
    ),
    element('source', { [device === undefined ? 'file' : 'dev']: path }, [
      encryptedWith && element('encryption', { format: 'luks' }, [encryptedWith]),
    ]),
    ...(below === undefined ? [] : [servedBelow(below, waits)]),
  );
}

const servedBelow = ({ socket, name }: ServedImage, waits: boolean): XmlElement =>
  element('backingStore', { type: 'network' }, [
    element('format', { type: 'raw' }),
    element('source', { protocol: 'nbd', name }, [
      element('host', { transport: 'unix', socket }),
      waits ? element('reconnect', { delay: String(reconnectS) }) : undefined,
    ]),
    element('backingStore'),
  ]);
