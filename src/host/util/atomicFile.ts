import { randomUUID } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import type { OpenFile } from '../ports/files.ts';
import { mkdir, open, rename, rm, stat } from './files.ts';
import { isMissing, namesIn } from './filesIfThere.ts';

/** The single steps of an atomic write, so that a test can cut the power at each of them. */
export interface AtomicSteps {
  /** Creates the file, writes all bytes, and waits until they are on the disk. */
  writeAndFlush(path: string, bytes: Buffer): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Waits until renames in this folder are on the disk. */
  flushFolder(folder: string): Promise<void>;
  remove(path: string): Promise<void>;
}

export const diskSteps: AtomicSteps = {
  async writeAndFlush(path, bytes) {
    const file = await openNew(path);
    try {
      await file.writeFile(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  },
  rename,
  async flushFolder(folder) {
    const handle = await open(folder, 'r');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  },
  async remove(path) {
    await rm(path, { force: true });
  },
};

/** For files in memory, which a power failure deletes anyway. */
const memorySteps: AtomicSteps = {
  ...diskSteps,
  async writeAndFlush(path, bytes) {
    const file = await openNew(path);
    try {
      await file.writeFile(bytes);
    } finally {
      await file.close();
    }
  },
  flushFolder: () => Promise.resolve(),
};

/** Replaces any file that a crash or another process has left under that name, and never writes into it. */
async function openNew(path: string): Promise<OpenFile> {
  try {
    return await open(path, 'wx', 0o600);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  await rm(path, { force: true });
  return await open(path, 'wx', 0o600);
}

const ending = '.new';

export interface AtomicOptions {
  /**
   * Name of the file until it is complete, on the same file system. Only for folders in which no two writers use
   * it at once. By default the name is unique, and what a crash leaves is removed by `removeUnfinished`.
   */
  temporary?: string;
  steps?: AtomicSteps;
}

/**
 * Afterwards `path` contains the new content. If it rejects or the power fails, `path` contains either the old
 * or the new content, never a mixture. Of several writers at once, the last one wins.
 */
export async function writeAtomically(
  path: string,
  content: string | Buffer,
  { temporary = temporaryFor(path), steps = diskSteps }: AtomicOptions = {},
): Promise<void> {
  try {
    await steps.writeAndFlush(temporary, Buffer.from(content));
    await steps.rename(temporary, path);
  } catch (error) {
    // On a full disk the incomplete file would take up the space that the next one needs.
    await steps.remove(temporary).catch(() => undefined);
    throw error;
  }
  await steps.flushFolder(dirname(path));
}

/**
 * Like `writeAtomically`, for a file below `paths.run`, which is empty after each boot: waits for no disk. Creates the
 * folder if it is missing, with `mode`.
 */
export async function writeUntilReboot(path: string, content: string, mode = 0o755): Promise<void> {
  const write = (): Promise<void> => writeAtomically(path, content, { steps: memorySteps });
  try {
    await write();
  } catch (error) {
    if (!isMissing(error)) throw error;
    await mkdir(dirname(path), { recursive: true, mode });
    await write();
  }
}

/**
 * A unique name for a file that exists only while something is done. Hidden, so that no one who reads the folder
 * takes it for a file of its own.
 */
export const temporaryFor = (path: string): string =>
  join(dirname(path), `.${basename(path)}.${randomUUID()}${ending}`);

/** Younger files may still be written by another process. */
const abandonedAfterMs = 10 * 60_000;

/** Removes what programs that were killed have left in this folder. `now`: by the clock that sets the times of files. */
export async function removeUnfinished(folder: string, now: number): Promise<void> {
  for (const name of await namesIn(folder)) {
    if (!name.startsWith('.') || !name.endsWith(ending)) continue;
    const path = join(folder, name);
    const since = await stat(path).then(
      ({ mtimeMs }) => mtimeMs,
      () => now,
    );
    if (now - since > abandonedAfterMs) await rm(path, { force: true });
  }
}
