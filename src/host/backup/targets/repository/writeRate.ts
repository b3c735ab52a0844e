import { randomBytes } from 'node:crypto';
import type { Repository } from './repository.ts';

/** Little: the hosts may reach the repository over a slow line, all at the same time, while an admin waits. */
const firstBytes = 2 ** 18;
const mostBytes = 4 * 2 ** 20;
const testMs = 500;

/** How many bytes per second this host can write to a repository. */
export async function writeRate(repository: Pick<Repository, 'tryWriting'>): Promise<number> {
  // Random, since some storage compresses.
  const bytes = randomBytes(mostBytes);
  const begun = performance.now();
  const elapsed = (): number => performance.now() - begun;
  let written = 0;
  for (let size = firstBytes; elapsed() < testMs; size = Math.min(4 * size, mostBytes)) {
    await repository.tryWriting(bytes.subarray(0, size));
    written += size;
  }
  return Math.round((written / elapsed()) * 1000);
}
