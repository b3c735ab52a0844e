import * as node from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

/**
 * Windows refuses to replace or delete a file, or to rename its folder, while any program has it open: a virus scanner, the
 * indexer, or a reader of our own. Nor does it open a file that is being deleted. It has these codes for that.
 */
const inUse: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY'];
const patienceMs = 10_000;

/** Repeats the call while its file is in use. A missing permission looks the same, and is reported when the time is up. */
export function retrying<Call extends (...args: never[]) => Promise<unknown>>(
  call: Call,
  wait: (ms: number) => Promise<unknown> = delay,
): Call {
  return (async (...args) => {
    for (let waited = 0; ;) {
      try {
        return await call(...args);
      } catch (error) {
        if (waited >= patienceMs || !inUse.includes((error as NodeJS.ErrnoException).code)) throw error;
      }
      const pauseMs = Math.min(waited + 2, 100);
      await wait(pauseMs);
      waited += pauseMs;
    }
  }) as Call;
}

export const forThisSystem: typeof retrying = (call) =>
  process.platform === 'win32' ? retrying(call) : call;

/** Node's calls, for code that may run on a desktop. */
export const localFiles = {
  open: forThisSystem(node.open),
  readFile: forThisSystem(node.readFile),
  readdir: forThisSystem(node.readdir),
  stat: forThisSystem(node.stat),
  lstat: forThisSystem(node.lstat),
  mkdir: forThisSystem(node.mkdir),
  rename: forThisSystem(node.rename),
  rm: forThisSystem(node.rm),
};
