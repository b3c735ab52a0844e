import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ChildRunner } from '../runner/childRunner.ts';
import { LoopDevices } from './loopDevices.ts';
import { makeImage, storageThatStalls } from './testing/realDisk.ts';

const loops = new LoopDevices(new ChildRunner());
let root, storage, image;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-loops-'));
  storage = await storageThatStalls(root);
  image = await makeImage(storage.path);
});
afterEach(async () => {
  await loops.detach(image);
  storage.remove();
  await rm(root, { recursive: true });
});

it('does not reuse a detached device that is only there until udev closes it', async () => {
  const udev = await open(await loops.attach(image));
  await loops.detach(image);
  const device = await loops.attach(image);
  await udev.close();
  await vi.waitFor(async () => expect(await loops.of(image)).toEqual([device]));
  expect(execFileSync('dumpe2fs', ['-h', device], { stdio: 'pipe' }).toString()).toContain('minime-qd');
});

it('gives no second device to an image that is still mounted through a detached one', async () => {
  const device = await loops.attach(image);
  const folder = join(root, 'mounted');
  await mkdir(folder);
  execFileSync('mount', [device, folder]);
  try {
    await loops.detach(image);
    expect(await loops.attach(image)).toBe(device);
  } finally {
    execFileSync('umount', [folder]);
  }
});
