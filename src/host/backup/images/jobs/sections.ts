import pLimit from 'p-limit';
import { allSucceed } from '../../../../util/queue.ts';
import { blockBytes, blockCount, type Extent, type Range, wantedBlocks } from '../blocks.ts';
import type { Section } from './transfer.ts';

/* Decides which blocks a backup or a pass reads, and which it clears without reading them. */

/** Returns at least one extent, beginning at `offset`. The extents may cover less or more than `length`. */
export type Extents = (offset: number, length: number) => Promise<Extent[]>;

export interface MappedDisk {
  readonly size: number;
  extents: Extents;
  /** A view of the changes has this if it can also tell where the disk holds anything but zeros. */
  allocation?: Extents | undefined;
}

/** Returns the blocks in which the target may hold data, counted from `first`. */
export type DataInTarget = (first: number, count: number) => Promise<Range[]>;

/** One request of NBD covers less than 4 GiB. */
const windowBytes = 3 * 2 ** 30;
/** It is cheaper to read fewer changed blocks than to ask whether they are holes. */
const leastBlocksToAsk = 8;
/** Changes that are this close share one question, since the free space of a file system is often scattered. */
const mostGapBlocks = 16;
const questionsAtOnce = 8;

/**
 * With `all`, whatever the source does not want read is zeros. With `changes`, only the changed holes are: a trim marks
 * all free space as changed. It works through one window at a time, so a large disk needs no more memory.
 */
export async function* sectionsOf(
  from: MappedDisk,
  what: 'changes' | 'all',
  dataInTarget: DataInTarget,
  within: Range = { start: 0, end: blockCount(from.size) },
): AsyncGenerator<Section, void> {
  const end = Math.min(within.end * blockBytes, from.size);
  for (let offset = within.start * blockBytes; offset < end; offset += windowBytes) {
    const length = Math.min(windowBytes, end - offset);
    const [first, count] = [offset / blockBytes, blockCount(length)];
    const wanted = await wantedBlocks(from, offset, length);
    const holes =
      what === 'all' ? without([{ start: 0, end: count }], wanted) : await holesAmong(from, first, wanted);
    yield { first, ranges: without(wanted, holes) };
    if (holes.length === 0) continue;
    const emptyAlready = without(holes, await dataInTarget(first, count));
    yield { first, ranges: without(holes, emptyAlready), areZeros: true };
  }
}

/** Asks only about the changed parts, because the tables of a whole large image take seconds to read. */
async function holesAmong(
  { size, allocation }: MappedDisk,
  first: number,
  changed: readonly Range[],
): Promise<Range[]> {
  if (allocation === undefined) return [];
  const inTurn = pLimit(questionsAtOnce);
  const holesIn = async ({ start, end, ranges }: Neighbours): Promise<Range[]> => {
    const offset = (first + start) * blockBytes;
    const length = Math.min((end - start) * blockBytes, size - offset);
    return without(ranges, shifted(await wantedBlocks({ extents: allocation }, offset, length), start));
  };
  const groups = neighboursIn(changed).filter(({ blocks }) => blocks >= leastBlocksToAsk);
  return (await allSucceed(groups.map((group) => inTurn(holesIn, group)))).flat();
}

interface Neighbours extends Range {
  ranges: Range[];
  blocks: number;
}

function neighboursIn(ranges: readonly Range[]): Neighbours[] {
  const groups: Neighbours[] = [];
  let group: Neighbours | undefined;
  for (const range of ranges) {
    if (group === undefined || range.start - group.end > mostGapBlocks) {
      group = { ...range, ranges: [], blocks: 0 };
      groups.push(group);
    }
    group.ranges.push(range);
    group.blocks += range.end - range.start;
    group.end = range.end;
  }
  return groups;
}

export const shifted = (ranges: readonly Range[], by: number): Range[] =>
  ranges.map(({ start, end }) => ({ start: start + by, end: end + by }));

/** Both lists must ascend, without overlaps. */
function without(ranges: readonly Range[], removed: readonly Range[]): Range[] {
  const left: Range[] = [];
  let index = 0;
  for (let { start, end } of ranges) {
    for (let cut = removed[index]; cut !== undefined && cut.start < end; cut = removed[++index]) {
      if (cut.start > start) left.push({ start, end: cut.start });
      start = Math.max(start, cut.end);
      if (cut.end > end) break;
    }
    if (start < end) left.push({ start, end });
  }
  return left;
}
