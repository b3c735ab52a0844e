import { randomInt } from 'node:crypto';
import { blockBytes, blockCount, blocksWithData, hashBytes, hashOf } from '../images/blocks.ts';
import type { BlockSource } from '../sources/source.ts';
import { pageBlocks } from '../targets/repository/images/hashList.ts';
import type { BlockSink } from '../targets/repository/repository.ts';
import { allSucceed } from './copyDisk.ts';

/** About 4 MiB of each disk: it finds an image that was exchanged or cut, and rarely a single write that was missed. */
const sampled = { pages: 4, withData: 12, anywhere: 14 };

const draw = (count: number, among: number): number[] =>
  among === 0 ? [] : Array.from({ length: count }, () => randomInt(among));

/**
 * True if some blocks of the disk are what the new point has. `pages`: those of its hash list that have data, since most
 * blocks of a disk are zeros in any image.
 */
export async function sampleMatches(
  from: BlockSource,
  to: BlockSink,
  pages: readonly number[],
): Promise<boolean> {
  const blocks = blockCount(from.size);
  const chosen = new Set([0, blocks - 1, ...draw(sampled.anywhere, blocks)]);
  for (const index of draw(sampled.pages, pages.length)) {
    const first = (pages[index] ?? 0) * pageBlocks;
    const ranges = blocksWithData(await to.hashes(first, Math.min(pageBlocks, blocks - first)));
    for (const { start, end } of draw(sampled.withData, ranges.length).flatMap((at) => ranges[at] ?? []))
      chosen.add(first + randomInt(start, end));
  }
  const matches = async (block: number): Promise<boolean> => {
    const offset = block * blockBytes;
    const data = await from.read(offset, Math.min(blockBytes, from.size - offset));
    return hashOf(data).equals((await to.hashes(block, 1)).subarray(0, hashBytes));
  };
  return (await allSucceed([...chosen].sort((one, other) => one - other).map(matches))).every(Boolean);
}
