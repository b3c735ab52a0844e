import { join } from 'node:path';
import { mkdir, rm, stat } from '../../util/files.ts';
import { namesIn } from '../../util/filesIfThere.ts';

/** The folder on a quorum disk with the definitions that were removed. They are kept only as a precaution. */
export const removedIn = (disk: string): string => join(disk, 'removed');

/** Deletes the oldest removed definitions, and keeps this many. */
export async function thinRemoved(disk: string, keep: number): Promise<void> {
  const files = await Promise.all(
    (await namesIn(removedIn(disk))).map(async (name) => {
      const path = join(removedIn(disk), name);
      return { path, changedAt: await changedAt(path) };
    }),
  );
  for (const { path } of files.sort((a, b) => b.changedAt - a.changedAt).slice(keep))
    await rm(path, { force: true });
}

/** 0 if the file is gone: several writes may make room at the same time. */
async function changedAt(path: string): Promise<number> {
  try {
    return (await stat(path)).ctimeMs;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}

/**
 * Creates a folder on a quorum disk if there is none. Rejects with `ENOSPC` if the disk is full: for a recursive mkdir, Node
 * then reports ENOENT.
 */
export async function makeFolder(path: string): Promise<void> {
  const mode = 0o700;
  try {
    await mkdir(path, { recursive: true, mode });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    await mkdir(path, { mode });
  }
}

/** For all that is written to a quorum disk: if it is full, deletes the removed definitions and retries. */
export async function withRoom(disk: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    await thinRemoved(disk, 0);
    await work();
  }
}
