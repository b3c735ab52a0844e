import { blockBytes, blockCount, split, wantedBlocks } from '../images/blocks.ts';
import type { BlockSource } from '../sources/source.ts';

/** Consecutive blocks that must be read, or are known to be zeros. */
export interface Piece {
  first: number;
  count: number;
  zeros: boolean;
}

/** How the wanted extents of a disk are read. */
export interface Selection {
  /** What the other blocks are: the same as in the last point, or zeros. */
  others: 'unchanged' | 'zeros';
  /**
   * Pieces in progress at a time, each with a buffer of up to 1 MiB. Changes are often scattered: small pieces, which
   * mostly wait. QEMU reads 16 of them at a time; the others are compared and written meanwhile, or are next.
   */
  parallel: number;
  /** How many of them are requested together: to wake QEMU for each small piece takes as long as reading it. */
  together: number;
}

export const changedBlocks: Selection = { others: 'unchanged', parallel: 32, together: 8 };
export const allBlocks: Selection = { others: 'zeros', parallel: 4, together: 1 };

/** One request of NBD covers less than 4 GiB. */
const windowBytes = 3 * 2 ** 30;
/** 1 MiB: what one request reads. */
export const blocksOfData = 16;

/**
 * Yields the pieces of a disk in order. Works through the disk one window at a time, so that a large disk needs no more
 * memory than a small one.
 */
export async function* piecesOf(
  disk: Pick<BlockSource, 'size' | 'extents'>,
  { others }: Selection,
): AsyncGenerator<Piece, void> {
  for (let offset = 0; offset < disk.size; offset += windowBytes) {
    const [base, length] = [offset / blockBytes, Math.min(windowBytes, disk.size - offset)];
    const blocks = blockCount(length);
    let done = 0;
    for (const range of [...(await wantedBlocks(disk, offset, length)), { start: blocks, end: blocks }]) {
      if (others === 'zeros' && range.start > done)
        yield { first: base + done, count: range.start - done, zeros: true };
      for (const { start, end } of split([range], blocksOfData))
        yield { first: base + start, count: end - start, zeros: false };
      done = range.end;
    }
  }
}
