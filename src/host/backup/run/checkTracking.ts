import pMap from 'p-map';
import { blockCount, blocksWithData, type Range } from '../images/blocks.ts';
import { isChanged, type Job, jobBlocks, type Known } from '../images/jobs/job.ts';
import { sectionsOf } from '../images/jobs/sections.ts';
import { type Section, type TransferOptions, transfer } from '../images/jobs/transfer.ts';
import type { BlockSource } from '../sources/source.ts';
import { pageBlocks } from '../targets/repository/images/hashList.ts';
import type { BlockSink } from '../targets/repository/repository.ts';

/** Change tracking misses whatever happens to an image outside the hypervisor. So many backups compare all of a disk. */
export const checkedParts = 30;
/** A part consists of stripes all over the disk, so that each has a like share of the data, wherever that lies. */
const leastStripes = 64;

/** Blocks. On a large disk a stripe is a whole job, which a hard disk reads at nearly full speed. */
const stripeOf = (size: number): number =>
  Math.max(1, Math.min(jobBlocks, Math.floor(blockCount(size) / (checkedParts * leastStripes))));

/** What of these ranges, which count from the block `first`, belongs to a part of a disk of this size. */
export function withinPart({ first, ranges }: Section, part: number, size: number): Range[] {
  const stripe = stripeOf(size);
  const period = stripe * checkedParts;
  const found: Range[] = [];
  for (const { start, end } of ranges) {
    for (let at = start - ((first + start) % period) + part * stripe; at < end; at += period)
      if (at + stripe > start) found.push({ start: Math.max(at, start), end: Math.min(at + stripe, end) });
  }
  return found;
}

/**
 * True if one part of the disk is what the new point has. `from`: its extents tell where it has data. `pages`: those of the
 * point's hash list that may have any.
 */
export async function partMatches(
  from: BlockSource,
  to: BlockSink,
  { part, pages }: { part: number; pages: ReadonlySet<number> },
  options: TransferOptions,
): Promise<boolean> {
  const dataInPoint = async (first: number, count: number): Promise<Range[]> => {
    // We read only this part's hashes: they may have to cross a network, and those of 4 TB are 2 GB.
    const stripes = withinPart({ first, ranges: [{ start: 0, end: count }] }, part, from.size).filter(
      ({ start, end }) =>
        [start, end - 1].some((block) => pages.has(Math.floor((first + block) / pageBlocks))),
    );
    const withData = async ({ start, end }: Range): Promise<Range[]> =>
      blocksWithData(await to.hashes(first + start, end - start)).map((range) => ({
        start: start + range.start,
        end: start + range.end,
      }));
    return (await pMap(stripes, withData, { concurrency: 32 })).flat();
  };
  const sections = async function* (): AsyncGenerator<Section, void> {
    for await (const section of sectionsOf(from, 'all', dataInPoint))
      yield { ...section, ranges: withinPart(section, part, from.size) };
  };
  return await blocksMatch(from, to, sections(), options);
}

/** True if these blocks of the disk are what the new point has. Writes nothing. */
export async function blocksMatch(
  from: BlockSource,
  to: BlockSink,
  sections: AsyncIterable<Section> | Iterable<Section>,
  options: TransferOptions,
): Promise<boolean> {
  let matches = true;
  const compare = async (job: Job): Promise<void> => {
    if (job.marks.some(isChanged)) matches = false;
  };
  const known = async (some: readonly number[]): Promise<Known> => ({
    hashes: (await to.known(some)).hashes,
  });
  await transfer(from, { known, write: compare, hashKind: to.hashKind }, sections, options);
  return matches;
}
