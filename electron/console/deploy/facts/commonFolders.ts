import type { SharedFolder } from '../../../../src/contract/deployment/deployment.ts';
import { sharedFileSystems } from '../../../../src/contract/host-api/sharedFileSystems.ts';
import type { HostStorage, Mount } from './hostStorage.ts';

/** Milliseconds. Dead storage never answers. */
const ANSWER_MS = 5_000;

/**
 * Folders that all these hosts seem to share. This only reads; preflight confirms it by writing there.
 * Folders that hold the disks of most VMs come first, then those of libvirt's storage pools, then other
 * network folders.
 */
export async function commonFolders(hosts: readonly HostStorage[]): Promise<SharedFolder[]> {
  if (hosts.length < 2) return [];
  const used = [...new Set(hosts.flatMap(usedFolders))];
  const mounted = new Set(
    hosts.flatMap(({ mounts }) => mounts.filter(isFromNetwork).map(({ folder }) => folder)),
  );
  const unused = [...mounted].filter((path) => !used.some((other) => isBelow(other, path)));
  const paths = [...used, ...unused].filter((path) => path !== '/');
  const found = await Promise.all(
    paths.map(async (path) => {
      const [first, ...others] = await Promise.all(hosts.map((host) => identityOf(path, host)));
      const isCommon = typeof first === 'string' && others.every((other) => other === first);
      return isCommon ? [describe(path, hosts)] : [];
    }),
  );
  const vms = (folder: SharedFolder) => Object.values(folder.vms).reduce((sum, number) => sum + number, 0);
  const common = found.flat();
  return common
    .filter(({ path }) => !common.some((other) => other.path !== path && isBelow(path, other.path)))
    .toSorted(
      (a, b) => vms(b) - vms(a) || b.pools.length - a.pools.length || a.path.localeCompare(b.path, 'en'),
    );
}

/** For each mounted file system that VMs or pools use, the folder that contains everything they use on it. */
function usedFolders({ mounts, disks, pools }: HostStorage): string[] {
  const used = new Map<Mount | undefined, string[]>();
  for (const { folder } of [...disks, ...pools]) {
    const mount = mountOf(folder, mounts);
    used.set(mount, [...(used.get(mount) ?? []), folder]);
  }
  return [...used.values()].map(above);
}

/** The lowest common parent folder. */
function above(folders: readonly string[]): string {
  const [first = [], ...others] = folders.map((folder) => folder.split('/'));
  const end = first.findIndex((part, at) => others.some((other) => other[at] !== part));
  return (end === -1 ? first : first.slice(0, end)).join('/') || '/';
}

const isBelow = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(folder.endsWith('/') ? folder : `${folder}/`);

/** If several file systems are mounted on one folder, the last one is visible. */
function mountOf(path: string, mounts: readonly Mount[]): Mount | undefined {
  return mounts
    .filter(({ folder }) => isBelow(path, folder))
    .toSorted((a, b) => a.folder.length - b.folder.length)
    .at(-1);
}

/** True if the type is a network file system, or the source is a folder on another machine. */
function isFromNetwork({ fsType, source }: Mount): boolean {
  return sharedFileSystems.has(fsType) || /^([^/\s]+:|\/)\//.test(source);
}

/**
 * Two hosts share the folder if this is equal on both. A network folder is identified by its source. Any
 * other is identified by its inode, together with the times when it was created and last changed, since
 * machines installed from one image have equal inodes. Null if the folder is missing or cannot be identified.
 */
async function identityOf(path: string, { remote, mounts }: HostStorage): Promise<string | null> {
  const mount = mountOf(path, mounts);
  if (mount !== undefined && isFromNetwork(mount)) {
    return `${mount.source} ${path.slice(mount.folder.length)}`;
  }
  try {
    // Only %z has nanoseconds in all coreutils.
    const argv = ['env', 'TZ=UTC0', 'stat', '--dereference', '--format=%i %W %z', '--', path];
    const { code, stdout } = await remote.exec(argv, { asRoot: true, timeoutMs: ANSWER_MS });
    const identity = stdout.trim();
    const [, madeAt] = identity.split(' ');
    return code === 0 && Number(madeAt) > 0 ? identity : null;
  } catch {
    return null;
  }
}

function describe(path: string, hosts: readonly HostStorage[]): SharedFolder {
  const mounts = hosts.flatMap((host) => mountOf(path, host.mounts) ?? []);
  const source = mounts.find(isFromNetwork)?.source;
  const vmsOf = ({ disks }: HostStorage) =>
    new Set(disks.filter(({ folder }) => isBelow(folder, path)).map(({ vm }) => vm)).size;
  const pools = hosts.flatMap((host) => host.pools.filter(({ folder }) => isBelow(folder, path)));
  return {
    path,
    ...(source === undefined ? {} : { source }),
    vms: Object.fromEntries(hosts.map((host) => [host.hostId, vmsOf(host)])),
    pools: [...new Set(pools.map(({ name }) => name))],
  };
}
