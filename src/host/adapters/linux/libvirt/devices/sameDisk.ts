import { BlockList, isIP } from 'node:net';
import { localFileSystems, sharedStorageOf } from '../../../../../contract/host-api/sharedFileSystems.ts';
import type { PassedDevice } from '../../../../../contract/vm/passedDevice.ts';
import type { VmDisk } from '../../../../ports/hypervisor.ts';
import type { Mount } from '../../../../ports/machine.ts';
import { mountOf } from '../../../../util/proc.ts';
import { mountAt } from '../definitions/realPath.ts';
import { readInMemory } from '../processes/processes.ts';
import { areDifferent } from './blockIdentity.ts';

export interface DiskSources {
  blockIdentity(path: string): Promise<string | undefined>;
  mounts(): readonly Mount[];
  /** True if this host has that IP address, or exports the file at `path`. */
  isServer(address: string, path: string): boolean;
}

/**
 * Says what a disk is, so that another host can tell whether the same path leads to the same disk there.
 * Undefined if that is not certain. Does not access the storage, which may be dead.
 */
export async function identifyDisk(
  { source, device, optional }: VmDisk,
  sources: DiskSources,
): Promise<PassedDevice | undefined> {
  if (source?.kind === 'block') {
    const type = await sources.blockIdentity(source.path);
    return type === undefined ? undefined : { kind: 'disk', at: source.path, type };
  }
  // Hosts may well have copies of a medium, or do without an optional disk.
  if (source?.kind !== 'file' || optional || (device !== 'disk' && device !== 'lun')) return undefined;
  const mount = mountOf(source.real ?? source.path, sources.mounts());
  const storage = mount === undefined ? undefined : sharedStorageOf(mount);
  return storage === undefined ? undefined : { kind: 'file', at: source.path, ...storage };
}

/**
 * Why this path certainly leads to another disk here than on the host that identified it. Undefined if it is
 * the same, or if that cannot be told.
 *
 * | there | here | another disk |
 * |---|---|---|
 * | block device | block device with another identifier of the same kind | yes |
 * | file on network storage | on network storage, or below an idle automount | no |
 * | the same | on a local file system | yes, unless this host is the server |
 */
export async function differenceOf(
  { kind, at, type, server }: PassedDevice,
  sources: DiskSources,
): Promise<string | undefined> {
  if (kind === 'disk') {
    const isOther = areDifferent(type, await sources.blockIdentity(at));
    return isOther ? 'another block device than the VM had' : undefined;
  }
  if (kind !== 'file') return undefined;
  const mount = await mountAt(at, sources.mounts());
  if (mount === undefined || !localFileSystems.has(mount.fsType)) return undefined;
  if (server !== undefined && sources.isServer(server, at)) return undefined;
  const from = server === undefined ? '' : ` from ${server}`;
  return `on a local file system (${mount.folder}), and not on the shared storage (${type}${from})`;
}

/** What to do if a disk is another one on a host. */
export const remedyFor = (kind: PassedDevice['kind']): string =>
  kind === 'file'
    ? 'Mount the shared storage there, under the same path as on the other hosts.'
    : 'Use a disk that all hosts reach, under a path that is the same everywhere: /dev/disk/by-id.';

/** The disks among `identified` that the VM still has under the same path. A restore replaces some by files. */
export function disksStillUsed(
  identified: readonly PassedDevice[],
  disks: readonly Pick<VmDisk, 'source'>[],
): PassedDevice[] {
  const used = (kind: 'block' | 'file', path: string): boolean =>
    disks.some(({ source }) => source?.kind === kind && source.path === path);
  return identified.filter(
    ({ kind, at }) => (kind === 'disk' && used('block', at)) || (kind === 'file' && used('file', at)),
  );
}

/** Also while the cable is unplugged, when Node's `networkInterfaces` leaves out the address. */
export function isServer(address: string, path: string): boolean {
  if (isExported(path)) return true;
  if (isIP(address) === 0) return false;
  const own = new BlockList();
  const routes = readInMemory('/proc/net/fib_trie').matchAll(/\|-- (\S+)((?:\n +\/.*)+)/g);
  for (const [, each = '', kinds = ''] of routes)
    if (kinds.includes('/32 host LOCAL')) own.addAddress(each, 'ipv4');
  for (const [digits] of readInMemory('/proc/net/if_inet6').matchAll(/^[0-9a-f]{32}/gm))
    own.addAddress(digits.replace(/(.{4})(?!$)/g, '$1:'), 'ipv6');
  // Without the network interface, which link-local addresses name.
  const [bare = ''] = address.split('%');
  return own.check(bare, isIP(bare) === 6 ? 'ipv6' : 'ipv4');
}

/** The NFS server lists there what it exports, one folder a line. */
const isExported = (path: string): boolean =>
  readInMemory('/var/lib/nfs/etab')
    .split('\n')
    .map((line) => line.split('\t')[0] ?? '')
    .some((folder) => folder !== '' && `${path}/`.startsWith(`${folder.replace(/\/$/, '')}/`));
