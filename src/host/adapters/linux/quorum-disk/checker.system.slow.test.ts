import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { describe, expect, it, type TestContext } from 'vitest';
import { ChildRunner } from '../runner/childRunner.ts';
import { checkFileSystem } from './checker.ts';
import { LoopDevices } from './loopDevices.ts';
import { parseDumpe2fs, type Superblock } from './superblock.ts';
import { makeImage, realDisks } from './testing/realDisk.ts';

const run = promisify(execFile);
const superblock = async (device: string): Promise<Superblock> =>
  parseDumpe2fs((await run('dumpe2fs', ['-h', device])).stdout);

const loops = new LoopDevices(new ChildRunner());

/** One disk per test: the tests mostly wait until no other host can be using it. */
async function makeDisk({ onTestFinished }: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'minime-check-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const image = await makeImage(root);
  const disksOf = (self: string, fenced: readonly string[] = []) =>
    realDisks(image, { folder: join(root, self), self, fenced });
  return { image, disksOf };
}

/**
 * Leaves the mark of a check in the MMP block, like an e2fsck that was killed. Any e2fsprogs tool that writes
 * sets the mark.
 */
async function cutOff(image: string, node: string): Promise<void> {
  const device = await loops.attach(image);
  await run('debugfs', ['-w', '-R', 'ssv state 3', device]);
  const script = 'hostname "$1" && exec debugfs -w "$2"';
  const tool = spawn('unshare', ['--uts', 'sh', '-c', script, 'sh', node, device]);
  while ((await superblock(device)).mmp?.state !== 'fsck') await sleep(100);
  tool.kill('SIGKILL');
  await once(tool, 'exit');
  await loops.detach(image);
}

describe.concurrent('the check of a quorum disk', { timeout: 120_000 }, () => {
  it('records which host runs it', async (context) => {
    const { image } = await makeDisk(context);
    const device = await loops.attach(image);
    await checkFileSystem(new ChildRunner(), device, { home: 'n1', self: 'n2', source: image });
    expect((await superblock(device)).mmp).toMatchObject({ state: 'clean', hostname: 'n2' });
    await loops.detach(image);
  });

  it('does not keep other hosts from mounting the disk if its host died during it', async (context) => {
    const { image, disksOf } = await makeDisk(context);
    await cutOff(image, 'n2');
    await expect(disksOf('n3').mount('n1')).rejects.toMatchObject({
      info: { kind: 'conflict', remedy: expect.stringContaining('Do not format it') as string },
    });
    const disks = disksOf('n3', ['n2']);
    await disks.mount('n1');
    expect(await disks.mounted()).toMatchObject([{ home: 'n1', readOnly: false }]);
    await disks.unmount('n1');
  });

  it('is restarted if it was killed on this host', async (context) => {
    const { image, disksOf } = await makeDisk(context);
    await cutOff(image, 'n2');
    const disks = disksOf('n2');
    await disks.mount('n1');
    await disks.unmount('n1');
    expect(await superblock(image)).toMatchObject({ needsCheck: false, mmp: { state: 'clean' } });
  });

  it('never uses a loop device without direct I/O, nor does the disk itself', async (context) => {
    const { image } = await makeDisk(context);
    const made = (await run('losetup', ['--find', '--show', image])).stdout.trim();
    try {
      const device = await loops.attach(image);
      expect(device).not.toBe(made);
      await loops.detach(image);
    } finally {
      await run('losetup', ['--detach', made]);
    }
  });
});
