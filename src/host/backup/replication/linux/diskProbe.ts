import { join } from 'node:path';
import { open, rm } from '../../../util/files.ts';

/* The two calls of `Replication` that force something out to the storage of a VM's disks. */

/**
 * These errors are no fault: storage that is only full still has its data, and the VMs on it continue once
 * there is room.
 */
const storageFullCodes: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT']);

/** Rejects unless a test write to this folder reaches its storage, or fails only for lack of room. */
export async function mustTakeWrites(folder: string): Promise<void> {
  const path = join(folder, '.minime-probe');
  try {
    await rm(path, { force: true });
    const file = await open(path, 'wx', 0o600);
    try {
      // The file is unlinked at once, so that it appears in no listing of a storage pool, and is gone if this
      // process dies.
      await rm(path);
      await file.writeFile(Buffer.alloc(4096, 1));
      await file.datasync();
    } finally {
      await file.close();
    }
  } catch (error) {
    if (!storageFullCodes.has((error as NodeJS.ErrnoException).code)) throw error;
  }
}

/** Syncs the file, so that its time of modification survives a power cut. */
export async function keepTimeOf(path: string): Promise<void> {
  const file = await open(path, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
