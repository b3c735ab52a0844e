import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { blockBytes } from '../blocks.ts';
import { type Job, jobBlocks } from './job.ts';
import { transfer } from './transfer.ts';

it.each([
  [false, 9],
  [true, 6],
])('keeps the pace of its source, unless the target copies jobs (%s)', async (copiesJobs, lanes) => {
  const blocks = 10 * jobBlocks;
  const [disk, copy] = [randomBytes(blocks * blockBytes), Buffer.alloc(blocks * blockBytes)];
  const lengths = new Set<number>();
  const read = async (offset: number, length: number) => {
    lengths.add(length);
    return disk.subarray(offset, offset + length);
  };
  const held: (() => void)[] = [];
  let isHolding = true;
  const write = async ({ blocks: [first = 0], data }: Job) => {
    if (isHolding) await new Promise<void>((resolve) => held.push(resolve));
    data.copy(copy, first * blockBytes);
  };
  const copying = transfer(
    { size: disk.length, read, pace: { lanes: 9, inRequest: 4 } },
    { write, copiesJobs },
    [{ first: 0, ranges: [{ start: 0, end: blocks }] }],
    { signal: new AbortController().signal },
  );
  await expect.poll(() => held.length).toBe(lanes);
  isHolding = false;
  for (const release of held) release();
  await copying;
  expect([...lengths]).toEqual([4 * blockBytes]);
  expect(copy.equals(disk)).toBe(true);
});
