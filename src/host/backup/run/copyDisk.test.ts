import { randomBytes } from 'node:crypto';
import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { blockBytes, blockCount, hashesOf, isZero } from '../images/blocks.ts';
import { plainTarget, writeZeros } from '../images/writers/imageWriter.ts';
import type { BlockSink } from '../targets/repository/repository.ts';
import { MemoryDisk } from '../testing/memoryDisk.ts';
import { copyDisk } from './copyDisk.ts';

const { signal } = new AbortController();

function sinkInto(copy: Buffer): BlockSink {
  const hashes = (first: number, count = 1) =>
    hashesOf(copy.subarray(first * blockBytes, (first + count) * blockBytes));
  const write = async (offset: number, data: Buffer) => void data.copy(copy, offset);
  return {
    hashes: async (first, count) => hashes(first, count),
    known: async (blocks) => ({ hashes: Buffer.concat(blocks.map((block) => hashes(block))) }),
    write: async (job) => {
      // A slow repository takes the data later than it was asked to.
      for (let turns = job.blocks[0] % 4; turns >= 0; turns--) await turn();
      await plainTarget(write).write(job);
      await writeZeros(write, job);
    },
  };
}

function scattered(blocks: number) {
  const disk = new MemoryDisk(blocks * blockBytes);
  for (let block = 0, count = 1; block + count <= blocks; block += count + 1, count = (count % 3) + 1)
    disk.write(block * blockBytes, randomBytes(count * blockBytes));
  return disk;
}

it('a limit gets every byte, in steps of its choice, and progress never goes back', async () => {
  const disk = scattered(300);
  const copy = Buffer.alloc(disk.content.length);
  const [taken, positions]: number[][] = [[], []];
  let read = 0;
  await copyDisk(disk.view('changes'), sinkInto(copy), 'changes', {
    signal,
    limiter: { step: 5.5 * blockBytes, take: async (bytes) => void taken.push(bytes) },
    onRead: (bytes, position) => {
      read += bytes;
      positions.push(position);
    },
  });
  expect(copy.equals(disk.content)).toBe(true);
  expect(Math.max(...taken)).toBe(5 * blockBytes);
  expect(taken.reduce((sum, bytes) => sum + bytes)).toBe(read);
  expect(positions).toEqual(positions.toSorted((one, other) => one - other));
  expect(positions.at(-1)).toBe(copy.length);
});

it('every block that an extent touches is read once; the others stay, or become zeros', async () => {
  const extent = fc.record({ length: fc.integer({ min: 1, max: 5 * blockBytes }), wanted: fc.boolean() });
  const check = fc.property(
    fc.array(extent, { minLength: 1 }),
    fc.constantFrom('all', 'changes'),
    async (extents, what) => {
      const expected = Buffer.alloc(
        extents.reduce((sum, { length }) => sum + length, 0),
        what === 'all' ? 0 : 1,
      );
      const touched = new Set<number>();
      let at = 0;
      for (const { length, wanted } of extents) {
        for (let block = Math.floor(at / blockBytes); wanted && block < blockCount(at + length); block++)
          touched.add(block);
        at += length;
      }
      for (const block of touched) expected.subarray(block * blockBytes, (block + 1) * blockBytes).fill(2);
      let blocks = 0;
      const read = async (_offset: number, length: number) => {
        blocks += blockCount(length);
        return Buffer.alloc(length, 2);
      };
      const copy = Buffer.alloc(at, 1);
      await copyDisk({ size: at, read, extents: async () => extents }, sinkInto(copy), what, { signal });
      expect([copy.equals(expected), blocks]).toEqual([true, touched.size]);
    },
  );
  await fc.assert(check, { numRuns: 40 });
});

/** A disk whose blocks are `changed`, and hold 2 if they are `allocated`. The copy holds 1 everywhere. */
async function copyChanges(blocks: { changed: boolean; allocated: boolean }[]) {
  const content = Buffer.concat(blocks.map(({ allocated }) => Buffer.alloc(blockBytes, allocated ? 2 : 0)));
  const extentsBy = (key) => async (offset) =>
    blocks.slice(offset / blockBytes).map((block) => ({ length: blockBytes, wanted: block[key] }));
  const copy = Buffer.alloc(content.length, 1);
  let blocksRead = 0;
  const read = async (offset, length) => {
    blocksRead += blockCount(length);
    return content.subarray(offset, offset + length);
  };
  const disk = { size: copy.length, read, extents: extentsBy('changed'), allocation: extentsBy('allocated') };
  await copyDisk(disk, sinkInto(copy), 'changes', { signal });
  expect(blocks.map((_, index) => copy[index * blockBytes])).toEqual(
    blocks.map(({ changed, allocated }) => (changed ? 2 * Number(allocated) : 1)),
  );
  return blocksRead;
}

it.each([
  ['in one piece', (block) => block > 3],
  ['scattered between files', (block) => block % 3 > 0],
])('after a trim of free space that lies %s, only the changed data is read', async (_how, isFree) => {
  const blocks = Array.from({ length: 90 }, (_, block) => ({
    changed: isFree(block) || block === 3,
    allocated: !isFree(block),
  }));
  expect(await copyChanges(blocks)).toBe(1);
});

it('changed holes become zeros, wherever they lie among changed and unchanged data', async () => {
  const blocks = fc.array(fc.record({ changed: fc.boolean(), allocated: fc.boolean() }), { minLength: 20 });
  const check = fc.property(blocks, async (all) => {
    expect(await copyChanges(all)).toBeLessThanOrEqual(all.filter(({ changed }) => changed).length);
  });
  await fc.assert(check, { numRuns: 30 });
});

it('a source that hashes sends only what differs', async () => {
  const disk = scattered(100);
  const copy = Buffer.from(disk.content);
  disk.write(2 * blockBytes, Buffer.from('new'));
  const view = disk.view('all');
  let read = 0;
  const hashes = async (offset: number, length: number) => hashesOf(await view.read(offset, length));
  await copyDisk({ ...view, hashes }, sinkInto(copy), 'all', {
    signal,
    onRead: (bytes) => void (read += bytes),
  });
  expect([copy.equals(disk.content), read]).toEqual([true, blockBytes]);
});

it('the first error ends it, once nothing is in progress, and its job is not written', async () => {
  const view = scattered(600).view('all');
  const copy = Buffer.alloc(view.size);
  let open = 0;
  const read = async (offset: number, length: number) => {
    if (offset === 0) throw new Error('bad sector');
    open++;
    await turn();
    open--;
    return await view.read(offset, length);
  };
  await expect(copyDisk({ ...view, read }, sinkInto(copy), 'all', { signal })).rejects.toThrow('bad sector');
  expect([open, isZero(copy)]).toEqual([0, true]);
});
