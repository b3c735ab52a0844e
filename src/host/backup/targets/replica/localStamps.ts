import { MinimeError } from '../../../../contract/errors.ts';
import { nodeNameOf } from '../../../host.ts';
import type { FileStat } from '../../../ports/files.ts';
import { mustBeMounted } from '../../../replicas/mountPoints.ts';
import { type ImageStamp } from '../../../replicas/records.ts';
import { open, stat } from '../../../util/files.ts';
import { isMissing } from '../../../util/filesIfThere.ts';
import { mountOf } from '../../../util/proc.ts';
import type { ReplicaStorage } from './replicaFiles.ts';

/*
 * Reads and sets the stamps of a replica's images on a Linux host. `proof.ts` compares them with the record.
 */

/**
 * A stamp leaves out the inode's time of change (ctime), because a new owner, label or name sets that without
 * touching the data.
 */
const stampIn = ({ size, mtimeMs, ino }: FileStat): ImageStamp => ({
  size,
  at: Math.round(mtimeMs),
  inode: ino,
});

/** Returns undefined if the image is gone. Rejects if its disk is not mounted, or is read-only. */
export async function readStamp(
  { host, images }: ReplicaStorage,
  file: string,
): Promise<ImageStamp | undefined> {
  const found = await stat(images.at(file)).catch(async (error: unknown) => {
    if (!isMissing(error)) throw error;
    await mustBeMounted(host, file);
  });
  const mount = mountOf(file, await host.machine.mounts());
  if (mount?.readOnly === true)
    throw new MinimeError({
      kind: 'storage',
      message: `${mount.folder} on ${await nodeNameOf(host)} is read-only.`,
      remedy: 'Look for errors of that disk in the kernel log, and mount it for writing.',
    });
  return found?.isFile() === true ? stampIn(found) : undefined;
}

/**
 * The kernel's clock for file times moves only every few milliseconds. A stamp is dated back by this much, so
 * that any later write gives the file a later time.
 */
const tickMs = 20;

export async function writeStamp({ host, images }: ReplicaStorage, file: string): Promise<ImageStamp> {
  const opened = await open(images.at(file), 'r+');
  try {
    const time = new Date(host.clock.now() - tickMs);
    await opened.utimes(time, time);
    // QEMU flushes with fdatasync, which leaves the times of a file in memory.
    await opened.sync();
    return stampIn(await opened.stat());
  } finally {
    await opened.close();
  }
}
