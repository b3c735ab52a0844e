import { posix } from 'node:path';
import { MinimeError } from '../../contract/errors.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { heldReplicas, oldDisks, replicaSources } from './records.ts';

/*
 * Keeps replicas from being written, or given up for lost, while their disk is not mounted. The mount point
 * then looks like an empty folder, and whatever is written there fills the system disk. So the records of
 * replicas note their mount points (`mountPointsOf`), and `mustBeMounted` checks a path against them.
 */

/** Returns the mount points of the file systems that hold these files, except those of the system disk. */
export async function mountPointsOf(
  { machine }: Host,
  disks: readonly { path: string }[],
): Promise<string[]> {
  const system = await machine.mountAt('/');
  const mounts = await Promise.all(disks.map(({ path }) => machine.mountAt(posix.dirname(path))));
  const points = mounts
    .filter((mount) => mount !== undefined)
    .filter(({ source }) => source !== system?.source)
    .map(({ folder }) => folder);
  return [...new Set(points)];
}

/**
 * Rejects if the path lies below a mount point whose disk is missing. Mount points are those of `/etc/fstab`,
 * and those in any record of this host, since ZFS and scripts mount without `/etc/fstab`. Call this before
 * creating a file, and before concluding that a file is gone.
 */
export async function mustBeMounted(host: Host, path: string): Promise<void> {
  const { machine } = host;
  const records = await Promise.all([heldReplicas.all(host), replicaSources.all(host), oldDisks.all(host)]);
  const planned = await machine.plannedMountPoints();
  const recorded = records.flat().flatMap(({ mountPoints = [] }) => mountPoints);
  for (const point of new Set([...planned, ...recorded])) {
    if (!path.startsWith(`${point}/`)) continue;
    // The mount point may be a link, so its mount may have another name. A disk is mounted there if the
    // folder above belongs to a different mount.
    const own = await machine.mountAt(point);
    const above = await machine.mountAt(posix.dirname(point));
    const isMounted = own?.folder !== above?.folder;
    if (isMounted) continue;
    const fstabAdvice = planned.includes(point) ? 'remove it from /etc/fstab, and ' : '';
    throw new MinimeError({
      kind: 'storage',
      message: `Nothing is mounted at ${point} on ${await nodeNameOf(host)}.`,
      remedy: `Mount its disk, or a new one. If that folder is to stay on the system disk, ${fstabAdvice}delete the replicas in it and add them again.`,
    });
  }
}

/** Rejects if the path lies on a file system that is mounted read-only, as ext4 is after a storage error. */
export async function mustBeWritable(host: Host, path: string): Promise<void> {
  const mount = await host.machine.mountAt(posix.dirname(path));
  if (mount?.readOnly !== true) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${mount.folder} on ${await nodeNameOf(host)} is read-only, so no VM can start from there.`,
    remedy:
      'Nothing was changed. Repair that disk and mount it for writing, or choose a state on another host.',
  });
}
