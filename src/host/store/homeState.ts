/*
 * The state of a home is the files on its quorum disk. It has one writer, the host that has the disk mounted.
 * A change counts once the shared disk has it, or without shared storage a majority of the hosts. Everything
 * that writes to a quorum disk does so through this file, and learns whether its change counts.
 */

import { toErrorInfo } from '../../contract/errors.ts';
import { FileHomeDisk } from '../cluster/quorum-disk/fileHomeDisk.ts';
import { gone, type HomeDisk } from '../cluster/quorum-disk/homeDisk.ts';
import { diskOf } from '../cluster/quorum-disk/ownDisk.ts';
import type { DiskKey, WritableDisk } from '../cluster/quorum-disk/signedFile.ts';
import { configOf, type ExclusiveWork, type Host } from '../host.ts';
import { isMissing } from '../util/filesIfThere.ts';
import { UncountedError } from './voters.ts';

interface Writing {
  /** The home whose state changes. The default is this host. */
  home?: string;
  /** The lock of the files that change. Leave it out if the caller holds that lock already. */
  lock?: ExclusiveWork;
}

/**
 * Runs `change` on the quorum disk of a home, and resolves with its result once the change counts. `change`
 * gets undefined if that disk is not mounted here. Rejects with `UncountedError` if too few hosts have stored
 * the change. It then stays in this host's memory, and counts with the next commit that succeeds.
 */
export async function commit<T>(
  host: Host,
  { home, lock }: Writing,
  change: (disk: WritableDisk | undefined) => Promise<T>,
): Promise<T> {
  const diskHome = home ?? (await configOf(host)).nodeName;
  let isMounted = false;
  const write = async (): Promise<T> => {
    const disk = await diskOf(host, diskHome);
    isMounted = disk !== undefined;
    return await change(disk && writable(disk));
  };
  const changed = lock === undefined ? write() : host.exclusively(lock, write);
  // The change may fail halfway, and is published in that case too. Its own error is thrown at the end.
  const [outcome] = await Promise.allSettled([changed]);
  // Publishing comes after the lock is released, so that writers who wait for it share one round of calls.
  if (isMounted) await publish(host, diskHome, outcome);
  return await changed;
}

/**
 * Does what `commit` does, for a caller that has looked the disk up and holds the lock already. A disk that
 * `isLocal` is a folder on this host's system disk, so its changes need no publishing.
 */
export async function commitTo<T>(
  host: Host,
  disk: DiskKey,
  change: (disk: WritableDisk) => Promise<T>,
): Promise<T> {
  const changed = change(writable(disk));
  const [outcome] = await Promise.allSettled([changed]);
  if (disk.isLocal !== true) await publish(host, disk.home, outcome);
  return await changed;
}

/**
 * Sends the quorum disk of `home` to the mirrors. A disk on shared storage has none, and needs nothing more.
 * A change that has failed may have written a part, so it is sent too.
 */
async function publish(host: Host, home: string, change: PromiseSettledResult<unknown>): Promise<void> {
  try {
    await host.quorumDisks.publish?.(home);
  } catch (error) {
    // The caller must learn that nothing counts, so an error of the change itself is only logged.
    if (change.status === 'rejected')
      host.log.warn({ error: change.reason, home }, 'cannot change a quorum disk');
    throw new UncountedError(toErrorInfo(error), { cause: error });
  }
  // The engine may unmount a shared disk in the middle of a change, whose files are then missing. That is no
  // defect, so the caller is told that the disk has left.
  const missesFile = change.status === 'rejected' && isMissing(change.reason);
  if (missesFile && (await diskOf(host, home)) === undefined) throw gone(home);
}

const writable = (disk: DiskKey): WritableDisk => ({ ...disk, isWritable: true });

/**
 * Returns a quorum disk for a failover or a rejoin, on which each write is a commit. Every access checks
 * first that the disk is still mounted, so that nothing is written into an empty mount point.
 */
export function committingDisk(host: Host, key: DiskKey): HomeDisk {
  const files = new FileHomeDisk(writable(key));
  const read = async <T>(access: () => Promise<T>): Promise<T> => {
    const disks = await host.quorumDisks.mounted();
    if (!disks.some(({ home }) => home === key.home)) throw gone(key.home);
    return await access();
  };
  const write = (change: () => Promise<void>): Promise<void> => read(() => commitTo(host, key, change));
  return {
    home: key.home,
    definitions: () => read(() => files.definitions()),
    runRecord: () => read(() => files.runRecord()),
    moved: () => read(() => files.moved()),
    guests: () => read(() => files.guests()),
    lastSync: () => read(() => files.lastSync()),
    journal: () => read(() => files.journal()),
    append: (line) => write(() => files.append(line)),
    beginJournal: (lines) => write(() => files.beginJournal(lines)),
    handOver: (vm) => write(() => files.handOver(vm)),
  };
}
