import { MinimeError } from '../../../../contract/errors.ts';
import { attribute, child, children, type XmlElement } from '../../../../util/xml.ts';
import {
  type Disk,
  encryptionOf,
  formatOf,
  sourceOf,
} from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { imageOf } from '../../../adapters/linux/libvirt/trial/disks/networkDisk.ts';
import type { VmSource } from '../../../ports/hypervisor.ts';

/** What only libvirt knows. */
export interface Lookups {
  /** The file or device behind a volume of a storage pool. */
  volume(source: VmSource): Promise<VmSource>;
  /** Declares a `<secret>` to QEMU, and resolves with its ID there. */
  secret(secret: XmlElement): Promise<string>;
}

/** Formats that libvirt and QEMU name differently. */
const drivers: Readonly<Record<string, string>> = { iso: 'raw', vhd: 'vpc' };
const withBacking = ['qcow2', 'qcow', 'qed', 'vmdk'];

/**
 * Tells QEMU how to open the disk of a VM that is off, as libvirt would, so that it shows what the guest would see. Rejects
 * with `unsupported` for whatever is not followed here.
 */
export async function diskGraph(disk: Disk, lookups: Lookups): Promise<object> {
  if (disk.unknown.length > 0)
    throw onlyWhileRunning(`Minime does not know its option ${disk.unknown.join(', ')}`);
  const image = await layerGraph(disk.element, lookups);
  if (disk.isShareable) return { ...image, 'force-share': true };
  // Locks it against writers, as a VM does. QEMU itself would lock only formats with tables, not raw.
  return { driver: 'blkdebug', 'unshare-child-perms': ['write', 'resize'], image };
}

async function layerGraph(layer: XmlElement, lookups: Lookups): Promise<object> {
  const format = formatOf(layer);
  const driver = drivers[format] ?? format;
  const file = await storageGraph(layer, lookups);
  const key = await keyOf(layer, driver, lookups);
  if (driver === 'raw')
    return key === undefined ? { driver, file } : { driver: 'luks', 'key-secret': key, file };
  const [backing, data] = [child(layer, 'backingStore'), child(layer, 'source', 'dataStore')];
  const graph: Record<string, unknown> = { driver, file };
  if (key !== undefined) graph.encrypt = { format: 'luks', 'key-secret': key };
  if (data !== undefined) graph['data-file'] = await storageGraph(data, lookups);
  // Without the element, libvirt follows the header of the image, as QEMU does. An empty one ends the chain.
  if (backing !== undefined && withBacking.includes(driver))
    graph.backing = sourceOf(backing) === undefined ? null : await layerGraph(backing, lookups);
  return graph;
}

async function keyOf(layer: XmlElement, driver: string, lookups: Lookups): Promise<string | undefined> {
  const encryption = encryptionOf(layer);
  if (encryption === undefined) return undefined;
  const { format, engine = 'qemu' } = encryption.attributes;
  const [secret, ...more] = children(encryption, 'secret');
  if (
    format === 'luks' &&
    engine === 'qemu' &&
    secret !== undefined &&
    more.length === 0 &&
    ['raw', 'qcow2'].includes(driver)
  )
    return await lookups.secret(secret);
  throw onlyWhileRunning(`it is encrypted with ${format} by ${engine}`);
}

async function storageGraph(layer: XmlElement, lookups: Lookups): Promise<object> {
  const file = await protocolGraph(layer, lookups);
  const [slice, ...more] = children(child(layer, 'source', 'slices'));
  if (slice === undefined) return file;
  if (more.length > 0 || attribute(slice, 'type') !== 'storage')
    throw onlyWhileRunning('Minime does not know its slices');
  return {
    driver: 'raw',
    offset: Number(attribute(slice, 'offset')),
    size: Number(attribute(slice, 'size')),
    file,
  };
}

async function protocolGraph(layer: XmlElement, lookups: Lookups): Promise<object> {
  const element = child(layer, 'source');
  if (attribute(element, 'fdgroup') !== '') throw onlyWhileRunning('another program opens it for the VM');
  const named = sourceOf(layer);
  const source = named?.kind === 'volume' ? await lookups.volume(named) : named;
  switch (source?.kind) {
    case 'file':
      return { driver: 'file', filename: source.path };
    case 'block':
      // The cache of this host does not know what another one has written since.
      return { driver: 'host_device', filename: source.path, cache: { direct: true } };
    case 'volume':
      throw new MinimeError({
        kind: 'not-found',
        message: `The storage pool ${source.pool} has no volume ${source.volume}.`,
        remedy: 'Start the pool, and look at it: virsh vol-list.',
      });
    case 'network':
      return await networkGraph(layer, source.protocol, lookups);
    case 'unknown':
    case undefined:
      throw onlyWhileRunning(`it is of the type ${attribute(layer, 'type')}`);
  }
}

async function networkGraph(layer: XmlElement, protocol: string, lookups: Lookups): Promise<object> {
  const source = child(layer, 'source');
  const secret = child(source, 'auth', 'secret') ?? child(layer, 'auth', 'secret');
  const isPlain = attribute(source, 'tls') !== 'yes' && attribute(source, 'query') === '';
  if (attribute(source, 'protocol') === 'nbd' && isPlain) {
    const { name: host, port = '10809', socket } = child(source, 'host')?.attributes ?? {};
    const server = socket === undefined ? { type: 'inet', host, port } : { type: 'unix', path: socket };
    return { driver: 'nbd', server, export: attribute(source, 'name') };
  }
  const image = isPlain ? imageOf(layer, secret !== undefined) : undefined;
  if (image === undefined) throw onlyWhileRunning(`it is reached over ${protocol}`);
  return secret === undefined ? image : { ...image, 'key-secret': await lookups.secret(secret) };
}

const onlyWhileRunning = (why: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `The VM is off, and ${why}.`,
    remedy: 'Such a disk is backed up while the VM runs, paused if need be: virsh start --paused VM.',
  });
