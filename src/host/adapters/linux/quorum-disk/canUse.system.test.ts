import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { makeImage, realDisks, storageThatStalls } from './testing/realDisk.ts';

it('a quorum disk can be used only while it can be read and written', async () => {
  const root = await mkdtemp(join(tmpdir(), 'minime-can-use-'));
  const storage = await storageThatStalls(root);
  onTestFinished(async () => {
    storage.remove();
    await rm(root, { recursive: true });
  });
  const image = await makeImage(storage.path);
  const before = await readFile(image);
  const disks = realDisks(image, { folder: join(root, 'quorum') });
  expect(await disks.canUse('n1')).toBe(true);
  execFileSync('chattr', ['+i', image]);
  expect(await disks.canUse('n1')).toBe(false);
  execFileSync('chattr', ['-i', image]);
  expect(await disks.canUse('n1')).toBe(true);
  expect(before.equals(await readFile(image))).toBe(true);
  await rm(image);
  expect(await disks.canUse('n1')).toBe(false);
});
