import { blockBytes, blockCount } from '../images/blocks.ts';
import type { BlockSource, Extent } from '../sources/source.ts';

/** Consecutive blocks that must be read, or are known to be zeros. */
export interface Piece {
  first: number;
  count: number;
  zeros: boolean;
}

/** Which blocks of a disk must be read, according to its extents. */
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

const windowBytes = 2 ** 30;
const blocksOfData = 16; // 1 MiB: what one request reads
const blocksOfZeros = 256;

/**
 * Yields the pieces of a disk in order. Works through the disk one window at a time, so that a large disk
 * needs no more memory than a small one.
 */
export async function* piecesOf(
  disk: Pick<BlockSource, 'size' | 'extents'>,
  selection: Selection,
): AsyncGenerator<Piece, void> {
  for (let start = 0; start < disk.size; start += windowBytes) {
    const end = Math.min(start + windowBytes, disk.size);
    const extents: Extent[] = [];
    for (let at = start; at < end; ) {
      for (const extent of await disk.extents(at, end - at)) {
        if (extent.length === 0) throw new Error('an extent of a disk has no length');
        extents.push(extent);
        at += extent.length;
      }
    }
    for (const piece of divide(extents, end - start, selection))
      yield { ...piece, first: piece.first + start / blockBytes };
  }
}

/** A block is selected if any part of it is. `extents` begin at 0 and cover at least `length` bytes. */
export function divide(extents: readonly Extent[], length: number, selection: Selection): Piece[] {
  const wanted = new Uint8Array(blockCount(length));
  let at = 0;
  for (const extent of extents) {
    const end = Math.min(at + extent.length, length);
    if (extent.wanted) wanted.fill(1, Math.floor(at / blockBytes), blockCount(end));
    at = end;
  }
  const pieces: Piece[] = [];
  wanted.forEach((each, block) => {
    if (each === 0 && selection.others === 'unchanged') return;
    const zeros = each === 0;
    const last = pieces.at(-1);
    const fits =
      last?.zeros === zeros &&
      last.first + last.count === block &&
      last.count < (zeros ? blocksOfZeros : blocksOfData);
    if (fits) last.count++;
    else pieces.push({ first: block, count: 1, zeros });
  });
  return pieces;
}
