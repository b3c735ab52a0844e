import { MinimeError } from '../../../../contract/errors.ts';
import type { ServedImage } from '../../images/image.ts';
import {
  attributesOf,
  childrenOf,
  type Element,
  parseElements,
  setText,
  without,
  writeElements,
} from './elements.ts';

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
  below?: ServedImage;
}

/** How long QEMU tries to connect again, in seconds. libvirt before 9.1 ignores it. */
const reconnectS = 300;

/**
 * Returns the definition with other disks. Disks that are not named, and CD-ROMs, stay as they were. Throws
 * `storage` if the XML is not a domain.
 */
export function changeDefinition(xml: string, { copy, disks, nvramPath, isPatient = false }: Change): string {
  const document = parseElements(xml);
  const domain = childrenOf(document, 'domain');
  if (domain === undefined) {
    throw new MinimeError({ kind: 'storage', message: 'The definition in this restore point is no domain.' });
  }
  if (copy !== undefined) identify(domain, copy);
  for (const element of domain) {
    // From a new ID the guest learns that it was rolled back or copied, which domain controllers need to
    // know.
    if ('genid' in element) element.genid = [];
  }
  for (const element of childrenOf(domain, 'os') ?? []) {
    if (!('nvram' in element)) continue;
    setText(element, 'nvram', nvramPath);
    delete attributesOf(element).type;
  }
  for (const element of childrenOf(domain, 'devices') ?? []) {
    if (!('disk' in element)) continue;
    const target = (element.disk as Element[]).find((each) => 'target' in each);
    const file = disks.get(String(target === undefined ? '' : attributesOf(target).dev));
    if (file !== undefined) replaceDisk(element, file, isPatient);
  }
  return writeElements(document);
}

function identify(domain: Element[], { uuid, name }: { uuid: string; name: string }): void {
  for (const element of domain) {
    if ('uuid' in element) setText(element, 'uuid', uuid);
    if ('name' in element) setText(element, 'name', name);
  }
  // libvirt refuses a VM whose firmware reports a different UUID.
  for (const entry of childrenOf(childrenOf(domain, 'sysinfo') ?? [], 'system') ?? []) {
    if ('entry' in entry && attributesOf(entry).name === 'uuid') setText(entry, 'entry', uuid);
  }
  for (const element of childrenOf(domain, 'devices') ?? []) {
    if ('interface' in element) element.interface = without(element.interface, ['mac']);
  }
}

/** What the definition says about the old image (its chain, a key, a pool) does not apply to the new one. */
function replaceDisk(disk: Element, { path, format, below }: NewDisk, isPatient: boolean): void {
  attributesOf(disk).type = 'file';
  const rest = without(disk.disk, ['source', 'backingStore', 'mirror', 'auth', 'encryption']);
  let driver = rest.find((each) => 'driver' in each);
  if (driver === undefined) {
    driver = { driver: [], ':@': { name: 'qemu' } };
    rest.unshift(driver);
  }
  attributesOf(driver).type = format;
  const waits = isPatient && below !== undefined;
  if (waits) attributesOf(driver).error_policy ??= 'stop';
  const lower = below === undefined ? [] : [servedBelow(below, waits)];
  disk.disk = [...rest, { source: [], ':@': { file: path } }, ...lower];
}

const servedBelow = ({ socket, name }: ServedImage, waits: boolean): Element => ({
  backingStore: [
    { format: [], ':@': { type: 'raw' } },
    {
      source: [
        { host: [], ':@': { transport: 'unix', socket } },
        ...(waits ? [{ reconnect: [], ':@': { delay: String(reconnectS) } }] : []),
      ],
      ':@': { protocol: 'nbd', name },
    },
    { backingStore: [] },
  ],
  ':@': { type: 'network' },
});
