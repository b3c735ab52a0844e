import { randomBytes } from 'node:crypto';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { systemClock } from '../../ports/clock.ts';
import { blockBytes, hashesOf } from '../images/blocks.ts';
import type { BlockSink } from '../targets/repository/repository.ts';
import { MemoryDisk } from '../testing/memoryDisk.ts';
import { copyDisk } from './copyDisk.ts';
import { Limiter } from './limiter.ts';
import { changedBlocks } from './pieces.ts';

it('many scattered changes share a few buffers, and each arrives as it was read', async () => {
  const blocks = 300;
  const disk = new MemoryDisk(blocks * blockBytes);
  for (let block = 0, count = 1; block + count <= blocks; block += count + 1, count = (count % 3) + 1)
    disk.write(block * blockBytes, randomBytes(count * blockBytes));
  const copy = Buffer.alloc(disk.content.length);
  let writes = 0;
  const sink: BlockSink = {
    hashes: async (first, count) => hashesOf(copy.subarray(first * blockBytes, (first + count) * blockBytes)),
    write: async (first, hashes, data) => {
      writes++;
      // A slow repository takes the data later than it was asked to.
      for (let turns = first % 4; turns >= 0; turns--) await turn();
      expect(hashesOf(data).equals(hashes)).toBe(true);
      data.copy(copy, first * blockBytes);
    },
  };
  const { signal } = new AbortController();
  // With a limit, most pieces wait for their turn to be read.
  const options = { limiter: new Limiter(2 ** 30, systemClock), signal, onRead: () => undefined };
  const warnings: string[] = [];
  const note = ({ name }: Error): void => void warnings.push(name);
  process.on('warning', note);
  await copyDisk(disk.view('changes'), sink, changedBlocks, options);
  process.off('warning', note);
  expect(warnings).not.toContain('MaxListenersExceededWarning');
  expect(writes).toBeGreaterThan(2 * changedBlocks.parallel);
  expect(copy.equals(disk.content)).toBe(true);
});
