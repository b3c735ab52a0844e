import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { blockBytes } from '../blocks.ts';
import { sectionsOf } from './sections.ts';

const size = 2 ** 41 + 512;
const blocksInWindow = (3 * 2 ** 30) / blockBytes;

/** A disk of 2 TiB on which only these blocks are wanted. */
function diskWith(blocks: number[], { mayBeAskedAhead = true, failsAt = Number.POSITIVE_INFINITY } = {}) {
  const questions = { open: 0, most: 0, rounds: 0, furthest: 0 };
  const extents = async (offset: number, length: number) => {
    if (questions.open === 0) questions.rounds++;
    questions.most = Math.max(questions.most, ++questions.open);
    questions.furthest = Math.max(questions.furthest, offset + length);
    if (offset > failsAt) await setImmediate();
    await setImmediate();
    questions.open--;
    if (offset <= failsAt && failsAt < offset + length) throw new Error('The disk has a bad sector.');
    const next = blocks.find((block) => block * blockBytes >= offset);
    if (next === undefined) return [{ length, wanted: false }];
    const gap = next * blockBytes - offset;
    return [gap === 0 ? { length: blockBytes, wanted: true } : { length: gap, wanted: false }];
  };
  return { size, extents, mayBeAskedAhead, questions };
}

async function blocksToRead(disk: ReturnType<typeof diskWith>) {
  const sections = await Array.fromAsync(sectionsOf(disk, 'changes', async () => []));
  return sections.flatMap(({ first, ranges }) => ranges.map(({ start }) => first + start));
}

describe('the sections of a sparse disk', () => {
  const blocks = [0, 40 * blocksInWindow - 1, 40 * blocksInWindow + 7, 45 * blocksInWindow, 2 ** 25];

  it('has every wanted block in its order, after few round trips', async () => {
    const disk = diskWith(blocks);
    expect(await blocksToRead(disk)).toEqual(blocks);
    expect(disk.questions.rounds).toBeLessThan(80);
    expect(disk.questions.most).toBe(16);
    expect(disk.questions.furthest).toBe(size);
  });

  it('asks a disk that may change one question at a time', async () => {
    const disk = diskWith(blocks, { mayBeAskedAhead: false });
    expect(await blocksToRead(disk)).toEqual(blocks);
    expect(disk.questions.most).toBe(1);
  });

  it('does not ask ahead where there is data', async () => {
    const disk = diskWith(Array.from({ length: 683 }, (_, window) => window * blocksInWindow));
    expect(await blocksToRead(disk)).toHaveLength(683);
    expect(disk.questions.most).toBe(1);
  });

  it('fails with the error of one question, once no other is open', async () => {
    const disk = diskWith([], { failsAt: 100 * blocksInWindow * blockBytes });
    await expect(blocksToRead(disk)).rejects.toThrow('The disk has a bad sector.');
    expect(disk.questions.open).toBe(0);
  });
});
