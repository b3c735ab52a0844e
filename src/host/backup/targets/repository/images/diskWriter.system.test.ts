import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { blockBytes, hashBytes } from '../../../images/blocks.ts';
import type { Image } from '../../../images/image.ts';
import { scan } from '../../../images/jobs/scan.ts';
import { plainWriter } from '../../../images/writers/imageWriter.ts';
import { DiskWriter } from './diskWriter.ts';
import { HashFile } from './hashFile.ts';

const pageBytes = 4096;

it('hashes that do not fit on the disk are an error', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-full-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'tmpfs', folder]);
  try {
    const list = join(folder, 'vda.hashes');
    const blocks = (2 * pageBytes) / hashBytes;
    // Room for one page, and the hashes of two blocks that are in two.
    await writeFile(join(folder, 'other'), Buffer.alloc(3 * pageBytes));
    const done = async () => undefined;
    const image = { size: blocks * blockBytes, write: done, flush: done, close: done } as unknown as Image;
    const writer = new DiskWriter(plainWriter(image), await HashFile.create(list, blocks, undefined, false));
    const data = Buffer.alloc(2 * blockBytes, 1);
    await writer.write({ blocks: [blocks / 2 - 1, blocks / 2], data, ...scan(data, undefined) });
    await expect(writer.finish()).rejects.toMatchObject({ code: 'ENOSPC' });
    await writer.close();
  } finally {
    execFileSync('umount', ['--lazy', folder]);
    await rm(folder, { recursive: true });
  }
});
