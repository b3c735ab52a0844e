import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { isStorageGone } from '../trouble.ts';

/** The paths to a disk, or its server, may be back by then. A bad disk delays its readers once by this. */
export const patience: readonly number[] = [10_000, 20_000];

/** All others say that storage does not answer. */
const ofBadDisk: readonly unknown[] = ['EIO', 'EUCLEAN'];

/**
 * Runs `read`, which reads content of a repository. If storage returns an error instead, the content may still be
 * good: NFS that is mounted with `soft` does that while its server reboots. So rejects with `unreachable` if the rest of
 * the repository does not answer either (`mustAnswer`), and with the error itself, which counts as damage, only if it
 * is still there after these `pauses` (ms).
 */
export async function readOrLost<T>(
  read: () => Promise<T>,
  mustAnswer: () => Promise<unknown>,
  pauses: readonly number[],
): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await read();
    } catch (error) {
      if (!isStorageGone(error)) throw error;
      await mustAnswer().catch((why: unknown) => {
        throw lost(why);
      });
      const pause = pauses[tries];
      if (pause === undefined)
        throw ofBadDisk.includes((error as NodeJS.ErrnoException).code) ? error : lost(error);
      await sleep(pause);
    }
  }
}

const lost = (why: unknown): MinimeError =>
  new MinimeError({ ...toErrorInfo(why), kind: 'unreachable' }, { cause: why });
