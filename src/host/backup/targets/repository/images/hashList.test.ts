import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { blockBytes, hashBytes } from '../../../images/blocks.ts';
import { sha256 } from '../points/manifest.ts';
import type { StoredDisk } from '../repository.ts';
import { HashFile } from './hashFile.ts';
import { HashList, mustBeWhole, pageBlocks } from './hashList.ts';

it('a list of hashes holds what was written last, however the calls overlap and wherever they are', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-hashes-'));
  const blocks = 11 * pageBlocks + 100;
  const path = join(folder, 'vda.hashes');
  const call = fc.record({
    first: fc.oneof(fc.nat(blocks - 1), fc.constantFrom(pageBlocks - 1, 2 * pageBlocks - 2)),
    count: fc.integer({ min: 1, max: 20 }),
    value: fc.integer({ min: 0, max: 255 }),
    writes: fc.boolean(),
  });
  try {
    await fc.assert(
      fc.property(fc.array(call, { maxLength: 40, size: 'max' }), async (calls) => {
        await rm(path, { force: true });
        const expected = Buffer.alloc(blocks * hashBytes);
        const isRight: boolean[] = [];
        const file = await HashFile.create(path, blocks, undefined, false);
        await Promise.all(
          calls.map(async ({ first, count: wanted, value, writes }) => {
            const count = Math.min(wanted, blocks - first);
            const place = expected.subarray(first * hashBytes, (first + count) * hashBytes);
            if (writes) place.fill(value);
            const now = Buffer.from(place);
            if (writes)
              await file.write({
                blocks: Array.from({ length: count }, (_, index) => first + index),
                marks: new Uint32Array(count).fill(1),
                hashes: now,
              });
            else isRight.push((await file.read(first, count)).equals(now));
          }),
        );
        expect(isRight).not.toContain(false);
        const hashes = { path, ...(await file.finish()) };
        await file.close();
        expect(hashes.sha256).toBe(sha256(expected));
        await mustBeWhole({ size: blocks * blockBytes, hashes } as StoredDisk);
        expect((await readFile(path)).equals(expected)).toBe(true);
      }),
      { numRuns: 15 },
    );
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('a part of the list that could not be read once is read again', async () => {
  const stored = Buffer.alloc(10 * hashBytes, 7);
  let calls = 0;
  const list = await HashList.open(
    {
      hashes: (first, count) =>
        ++calls === 2
          ? Promise.reject(new Error('EIO'))
          : Promise.resolve(stored.subarray(first * hashBytes, (first + count) * hashBytes)),
    },
    { size: 10 * blockBytes, hashes: { path: '', sha256: sha256(stored) } },
  );
  await expect(list.at(3, 2)).rejects.toThrow('EIO');
  expect((await list.at(3, 2)).equals(stored.subarray(0, 2 * hashBytes))).toBe(true);
});

it('only the used pages of a list are read, and they must be what was written', async () => {
  const page = Buffer.alloc(pageBlocks * hashBytes, 7);
  const read = [];
  const from = {
    hashes: async (first) => {
      read.push(first / pageBlocks);
      return page;
    },
  };
  const used = { pages: Buffer.from([0, 2]).toString('base64'), sha256: sha256(page) };
  const disk = { size: 2 ** 41, hashes: { path: '', sha256: '', used } };
  const list = await HashList.open(from, disk);
  expect([read, (await list.at(0, 1))[0]]).toEqual([[9], 0]);
  expect((await list.at(9 * pageBlocks, 1))[0]).toBe(7);
  page[0] = 8;
  await expect(HashList.open(from, disk)).rejects.toThrow('not the one that was written');
});
