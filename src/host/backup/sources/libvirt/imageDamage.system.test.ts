import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runner } from '../../testing/sampleRepository.ts';
import { DamagedImage, mustBeIntact } from './imageDamage.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'minime-damage-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

function written(options = 'compat=1.1', ...afterwards) {
  const path = join(folder, 'disk.qcow2');
  execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', '-o', options, path, '64M']);
  // A kill leaves it marked as in use.
  execFileSync('qemu-img', ['bitmap', '--add', path, 'tracking']);
  const commands = ['write -P 7 0 16M', 'flush', 'write -P 8 32M 1M', ...afterwards];
  spawnSync('qemu-io', ['-f', 'qcow2', ...commands.flatMap((each) => ['-c', each]), path]);
  return path;
}

it.each([
  ['that was closed', 'compat=1.1', []],
  ['whose QEMU was killed', 'compat=1.1', ['sigraise 9']],
  ['with lazy refcounts whose QEMU was killed', 'lazy_refcounts=on', ['sigraise 9']],
])('accepts an image %s', async (_what, options, afterwards) => {
  const path = written(options, ...afterwards);
  expect(statSync(path).size).toBeGreaterThan(16 * 2 ** 20);
  await expect(mustBeIntact(runner, path)).resolves.toBeUndefined();
});

it.each([0, 4096, 4 * 2 ** 20, 17 * 2 ** 20])('refuses an image that is cut to %i bytes', async (size) => {
  const path = written();
  truncateSync(path, size);
  await expect(mustBeIntact(runner, path)).rejects.toThrow(DamagedImage);
});

it.each([4 * 2 ** 20, 17 * 2 ** 20])(
  'refuses an image with lazy refcounts that is cut to %i bytes after a crash',
  async (size) => {
    const path = written('lazy_refcounts=on', 'flush', 'sigraise 9');
    truncateSync(path, size);
    await expect(mustBeIntact(runner, path)).rejects.toThrow(DamagedImage);
    expect(statSync(path).size).toBe(size);
  },
);

it.each([
  ['that was closed', 'compat=1.1', []],
  ['with lazy refcounts after a crash', 'lazy_refcounts=on', ['sigraise 9']],
])('refuses an image %s whose check cannot complete', async (_what, options, afterwards) => {
  const path = written(options, ...afterwards);
  // An unknown option makes the real check end with the code 1, as it does after an internal error.
  const failing = {
    run: (argv, limits) => runner.run(argv.includes('check') ? [...argv, '--unknown'] : argv, limits),
  };
  await expect(mustBeIntact(failing, path)).rejects.toMatchObject({
    info: { cause: expect.stringContaining('cannot complete') },
  });
});
