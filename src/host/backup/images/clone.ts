import { setTimeout as sleep } from 'node:timers/promises';

/** What FICLONE answers if it cannot clone at all, or not these files. Source: ioctl_ficlone(2). */
const refusals = ['ENOTSUP', 'EOPNOTSUPP', 'EXDEV', 'EINVAL', 'ENOTTY', 'ENOSYS', 'EBADF'];

/**
 * Calls `clone`, and again after each of these pauses while the answer is `not-yet`. OpenZFS gives that answer until
 * the blocks of the file are in the pool, which it writes every 5 s. `fsync` does not help: it writes only the intent
 * log. Source: zfs_clone_range.
 */
export async function tryClone(
  clone: () => Promise<void>,
  pausesMs: readonly number[] = [1000, 2000, 3000, 6000, 12_000],
): Promise<'cloned' | 'not-yet' | 'refused'> {
  try {
    await clone();
    return 'cloned';
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (refusals.includes(code)) return 'refused';
    if (code !== 'EAGAIN') throw error;
  }
  const [pause, ...later] = pausesMs;
  if (pause === undefined) return 'not-yet';
  await sleep(pause);
  return await tryClone(clone, later);
}
