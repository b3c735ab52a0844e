import { createHash, randomBytes } from 'node:crypto';
import { constants, copyFile, link, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname, uptime } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { MinimeError } from '../../../src/contract/errors.ts';
import { ensureFolder } from '../../../src/files/ensureFolder.ts';
import { localFiles } from '../../../src/files/localFiles.ts';
import { removeSign, showLife, showsLife } from './signOfLife.ts';

/**
 * Marks a data folder as used by one console. Since process ids are reused, the holder is known by a
 * sign of life, or else by its id and start time. The lock of a dead holder is replaced.
 */
export interface FolderLock {
  /** The process that holds the folder. Null if it is this one. */
  readonly holder: LockHolder | null;
  release(): Promise<void>;
}

const holderSchema = z.object({
  machine: z.string(),
  pid: z.number().int().positive(),
  /** Clock ticks since boot, as in /proc/PID/stat. Null on systems without this file. */
  started: z.string().nullable(),
  /** See `signOfLife.ts`. Releases up to 0.3.0 have none. */
  sign: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .optional()
    .catch(undefined),
});
export type LockHolder = z.infer<typeof holderSchema>;

const RETRY_MS = 20;
const MAX_ATTEMPTS = 100;
const MARKER_LIFETIME_MS = 10_000;

export async function lockFolder(folder: string): Promise<FolderLock> {
  const sign = await showLife();
  try {
    const lock = await takeLock(folder, sign?.id);
    return { holder: lock.holder, release: () => lock.release().finally(() => sign?.end()) };
  } catch (error) {
    sign?.end();
    throw error;
  }
}

async function takeLock(folder: string, sign: string | undefined): Promise<FolderLock> {
  const path = join(folder, 'lock');
  const own = join(folder, `.lock.${randomBytes(6).toString('hex')}`);
  const me: LockHolder = {
    machine: hostname(),
    pid: process.pid,
    started: await processStart(process.pid),
    sign,
  };
  const text = JSON.stringify(me);
  try {
    await ensureFolder(folder, 0o700);
    await writeFile(own, text, { mode: 0o600, flag: 'wx' });
    const held: FolderLock = { holder: null, release: () => releaseIfHeld(path, text) };
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (await tryLink(own, path)) return held;
      const found = await readHolder(path);
      if (found.holder !== null && (await isAlive(found.holder, path))) {
        return { holder: found.holder, release: () => Promise.resolve() };
      }
      if (found.text === null || !(await replaceDead(own, path, found.text))) continue;
      if (found.holder?.sign !== undefined) await removeSign(found.holder.sign);
      return held;
    }
  } catch (error) {
    throw new MinimeError(
      {
        kind: 'storage',
        message: `Minime cannot use its data folder ${folder}.`,
        cause: error instanceof Error ? error.message : String(error),
        remedy: 'Check that the folder is yours and can be written, or choose another one with MINIME_DATA.',
      },
      { cause: error },
    );
  } finally {
    // The caller already gets the reason why the folder is unusable. This fails for the same reason.
    await rm(own, { force: true }).catch(() => undefined);
  }
  throw new MinimeError({
    kind: 'busy',
    message: `Several consoles are starting on the data folder ${folder} at once.`,
    remedy: 'Start Minime again.',
  });
}

async function tryLink(own: string, path: string): Promise<boolean> {
  try {
    // FAT, exFAT and some file servers have no hard links.
    await link(own, path).catch(() => copyFile(own, path, constants.COPYFILE_EXCL));
    return true;
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return false;
    throw error;
  }
}

async function readHolder(path: string): Promise<{ text: string | null; holder: LockHolder | null }> {
  let text: string;
  try {
    text = await localFiles.readFile(path, 'utf8');
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return { text: null, holder: null };
    throw error;
  }
  try {
    return { text, holder: holderSchema.parse(JSON.parse(text)) };
  } catch {
    return { text, holder: null }; // No console that could still hold the folder wrote this.
  }
}

/**
 * Replaces the lock of a dead console. If several consoles try, only the one that creates the marker for this
 * dead holder may proceed, and only if the lock has not changed. Until it removes the marker, no other
 * console touches the lock.
 */
async function replaceDead(own: string, path: string, dead: string): Promise<boolean> {
  const marker = `${path}.${createHash('sha256').update(dead).digest('hex').slice(0, 12)}`;
  if (!(await tryLink(own, marker))) {
    await removeIfLeftBehind(marker);
    await delay(RETRY_MS);
    return false;
  }
  try {
    if ((await readHolder(path)).text !== dead) return false;
    await localFiles.rename(own, path);
    return true;
  } finally {
    await rm(marker, { force: true });
  }
}

/** Removes the marker of a console that died during the few system calls above. */
async function removeIfLeftBehind(marker: string): Promise<void> {
  try {
    if (Date.now() - (await stat(marker)).mtimeMs > MARKER_LIFETIME_MS) await rm(marker, { force: true });
  } catch (error) {
    if (!hasCode(error, 'ENOENT')) throw error;
  }
}

async function releaseIfHeld(path: string, text: string): Promise<void> {
  if ((await readHolder(path)).text === text) await localFiles.rm(path, { force: true });
}

async function isAlive({ machine, pid, started, sign }: LockHolder, lockFile: string): Promise<boolean> {
  const isHere = machine === hostname();
  // Even for another name: a Mac changes its own with the network.
  const lives = sign === undefined ? undefined : await showsLife(sign, isHere);
  if (lives !== undefined) return lives;
  // The folder is on a network file system. We cannot check processes on other machines.
  if (!isHere) return true;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (!hasCode(error, 'EPERM')) return false;
  }
  const since = await processStart(pid);
  if (since !== null) return since === started;
  const { mtimeMs = 0 } = (await stat(lockFile).catch(() => undefined)) ?? {};
  return mtimeMs > Date.now() - uptime() * 1000;
}

async function processStart(pid: number): Promise<string | null> {
  try {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
    // The command name in parentheses may contain anything, so field 22 is counted from the last `)`.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? null;
  } catch {
    // There is no /proc, or it hides the processes of other users.
    return null;
  }
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}
