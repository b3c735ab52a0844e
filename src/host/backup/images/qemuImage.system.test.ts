import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ChildRunner } from '../../adapters/linux/runner/childRunner.ts';
import { openImage } from './qemuImage.ts';

/** Opens an image with a QEMU that a shell starts after `before`, which is after the header was checked. */
async function openAfter(before: string) {
  const folder = await mkdtemp(join(tmpdir(), 'minime-images-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'disk');
  execFileSync('qemu-img', ['create', '-f', 'qcow2', path, '1M']);
  const runner = new ChildRunner();
  const follow = runner.follow.bind(runner);
  runner.follow = (argv, ...rest) =>
    follow(['bash', '-ec', `cd "$0"; ${before}; exec "$@"`, folder, ...argv], ...rest);
  const image = await openImage(runner, { path, format: 'qcow2' }, 'r');
  await image.close();
  return image.size;
}

test.each([
  ['what V8 reads when a thread starts', `exec 23</proc/self/maps 24<'${process.execPath}'`],
  ["the lock and the log of an admin's script", 'exec 200>lock 201>>log'],
])('an image opens although QEMU has inherited %s', async (_what, before) => {
  expect(await openAfter(before)).toBe(2 ** 20);
});

test.each(['true', 'exec 200<other'])(
  'a header that is changed after its check is found: %s',
  async (then) => {
    const change = 'qemu-img create -q -f qcow2 -o data_file=$PWD/other disk 1M';
    await expect(openAfter(`${change}; ${then}`)).rejects.toThrow(/leads to another file, \/.*\/other\./);
  },
);
