import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../src/contract/errors.ts';
import { run } from '../command.ts';
import { exists } from '../disks.ts';
import { withLock } from '../lock.ts';
import { cacheDirectory, labPassword, lockPath } from '../names.ts';

const scripts = ['build.sh', 'customize.sh'];

/**
 * Path of the real guest's disk, which must only be copied. Builds it first if the cache has none for the current
 * recipe. If several processes call this at once, one builds and the others wait.
 */
export async function ensureRealGuest(onProgress: (message: string) => void): Promise<string> {
  const directory = join(cacheDirectory, `real-guest-${await recipeKey()}`);
  const disk = join(directory, 'disk.qcow2');
  const waiting = (): void => onProgress('Waiting for another process that is building the real guest.');
  await withLock(lockPath('real-guest'), waiting, async () => {
    if (!(await exists(disk))) await build(directory, onProgress);
    // What was not used for a day is removed from the cache.
    const now = new Date();
    await utimes(directory, now, now);
  });
  return disk;
}

async function recipeKey(): Promise<string> {
  const hash = createHash('sha256').update(labPassword);
  for (const script of scripts) hash.update(await readFile(join(import.meta.dirname, script)));
  return hash.digest('hex').slice(0, 12);
}

async function build(directory: string, onProgress: (message: string) => void): Promise<void> {
  const building = `${directory}.building`;
  const log = `${directory}.log`;
  const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true });
  await remove(building);
  await mkdir(building, { recursive: true });
  onProgress('Building the real guest from the Debian archive (about a minute, only the first time).');
  const began = Date.now();
  const seconds = (): number => Math.round((Date.now() - began) / 1000);
  const ticker = setInterval(() => onProgress(`Still building the real guest (${seconds()} s).`), 30_000);
  // With mounts of its own, a build that is killed leaves none behind.
  const argv = ['unshare', '--mount', join(import.meta.dirname, 'build.sh'), building];
  const result = await run(argv, { env: { ...process.env, LAB_PASSWORD: labPassword } }).finally(() =>
    clearInterval(ticker),
  );
  await writeFile(log, result.stdout + result.stderr);
  if (result.exitCode !== 0) {
    await remove(building);
    throw new MinimeError({
      kind: 'tool-failed',
      message: 'The real guest could not be built.',
      remedy: `Check that the Debian archive is reachable; the whole output is in ${log}.`,
      details: result.stderr.split('\n').slice(-20).join('\n'),
    });
  }
  await remove(directory);
  await rename(building, directory);
  onProgress(`Built the real guest in ${seconds()} s.`);
}
