import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';

const inMemory = '/dev/shm';
/** Enough for all tests together, and for the 2 GiB that an import leaves free. */
const enoughBytes = 3 * 2 ** 30;

/** The folder for temporary files of tests. In memory if possible, since they write and flush many files. */
export function folderForTests(): string {
  if (!existsSync('/proc/mounts')) return tmpdir();
  const mounts = readFileSync('/proc/mounts', 'utf8').split('\n');
  const options = mounts.map((line) => line.split(' ')).find(([, folder]) => folder === inMemory)?.[3];
  // Some tests start programs from their folder, which containers often forbid there.
  if (options === undefined || /\b(ro|noexec)\b/.test(options)) return tmpdir();
  const { bavail, bsize } = statfsSync(inMemory);
  return bavail * bsize < enoughBytes ? tmpdir() : inMemory;
}
