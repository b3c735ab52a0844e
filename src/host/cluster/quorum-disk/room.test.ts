import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withRoom } from './room.ts';

it('retries a write that found the disk full just before another one made room', async ({
  onTestFinished,
}) => {
  const disk = await mkdtemp(join(tmpdir(), 'minime-room-'));
  onTestFinished(() => rm(disk, { recursive: true }));
  const removed = join(disk, 'removed');
  await mkdir(removed);
  await writeFile(join(removed, 'a.json'), '');
  /** Fails once: by the time it is retried, there is room. */
  const write = (): (() => Promise<void>) => {
    let tries = 0;
    return async () => {
      if (++tries === 1) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    };
  };
  await withRoom(disk, write());
  expect(await readdir(removed)).toEqual([]);
  await withRoom(disk, write());
});
