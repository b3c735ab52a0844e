import { digestOf, type HashKind } from './hashes/hashKind.ts';

/** Bytes covered by one hash. libvirt tracks changes in the same unit. */
export const blockBytes = 64 * 1024;
/** The unit in which changes are stored. Most guest file systems write in 4 KiB blocks. */
export const pieceBytes = 4096;
export const hashBytes = 32;

/** Stands for a block of zeros, so that the hash list of an empty disk is a sparse file. */
const noHash = Buffer.alloc(hashBytes);
const zeros = Buffer.alloc(blockBytes);

/** True if the buffer holds only zeros, whatever its length. */
export function isZero(bytes: Uint8Array): boolean {
  if ((bytes[0] ?? 0) !== 0) return false;
  for (let at = 0; at < bytes.length; at += blockBytes) {
    const length = Math.min(blockBytes, bytes.length - at);
    if (zeros.compare(bytes, at, at + length, 0, length) !== 0) return false;
  }
  return true;
}

/** The hash of a block; 32 zero bytes for a block of zeros. The last block of a disk may be shorter. */
export const hashOf = (block: Uint8Array, kind: HashKind = 'sha256'): Buffer =>
  isZero(block) ? noHash : digestOf(kind, block);

/** The hashes of consecutive blocks, one after the other. */
export function hashesOf(blocks: Buffer, kind?: HashKind): Buffer {
  const hashes: Buffer[] = [];
  for (let at = 0; at < blocks.length; at += blockBytes)
    hashes.push(hashOf(blocks.subarray(at, at + blockBytes), kind));
  return Buffer.concat(hashes);
}

export const blockCount = (bytes: number): number => Math.ceil(bytes / blockBytes);

/** From `start` up to but not including `end`. */
export interface Range {
  start: number;
  end: number;
}

/** A run of bytes. `wanted`: it has changed, or it is not known to be zeros. */
export interface Extent {
  length: number;
  wanted: boolean;
}

/** The blocks that any wanted extent touches, counted from `offset`. `extents`: at least one from where it is asked. */
export async function wantedBlocks(
  disk: { extents(offset: number, length: number): Promise<Extent[]> },
  offset: number,
  length: number,
): Promise<Range[]> {
  const found: Range[] = [];
  for (let at = 0; at < length;) {
    for (const extent of await disk.extents(offset + at, length - at)) {
      if (extent.length === 0) throw new Error('an extent of a disk has no length');
      const range = {
        start: Math.floor(at / blockBytes),
        end: blockCount(Math.min(at + extent.length, length)),
      };
      const last = found.at(-1);
      if (extent.wanted && at < length) {
        if (last !== undefined && last.end >= range.start) last.end = range.end;
        else found.push(range);
      }
      at += extent.length;
    }
  }
  return found;
}

/** Divides ranges into some of at most `most` blocks. */
export function* split(all: readonly Range[], most: number): Generator<Range, void> {
  for (const { start, end } of all)
    for (let at = start; at < end; at += most) yield { start: at, end: Math.min(at + most, end) };
}

/** Joins the indices that are `different` into ranges. */
export function rangesWhere(count: number, different: (index: number) => boolean): Range[] {
  const found: Range[] = [];
  for (let index = 0; index < count; index++) {
    if (!different(index)) continue;
    const last = found.at(-1);
    if (last?.end === index) last.end++;
    else found.push({ start: index, end: index + 1 });
  }
  return found;
}

/** Ranges of blocks whose hashes differ. */
export const differentBlocks = (before: Buffer, now: Buffer): Range[] =>
  rangesWhere(now.equals(before) ? 0 : now.length / hashBytes, (index) => {
    const at = index * hashBytes;
    return now.compare(before, at, at + hashBytes, at, at + hashBytes) !== 0;
  });

/** Ranges of blocks that are not zeros. */
export const blocksWithData = (hashes: Buffer): Range[] =>
  rangesWhere(isZero(hashes) ? 0 : hashes.length / hashBytes, (index) => {
    for (let at = index * hashBytes; at < (index + 1) * hashBytes; at++) if (hashes[at] !== 0) return true;
    return false;
  });

/** Byte ranges, in pieces of 4 KiB, in which `now` differs from `before`. Both have the same length. */
export const differentBytes = (before: Buffer, now: Buffer): Range[] =>
  rangesWhere(Math.ceil(now.length / pieceBytes), (index) => {
    const [at, end] = [index * pieceBytes, Math.min((index + 1) * pieceBytes, now.length)];
    return now.compare(before, at, end, at, end) !== 0;
  }).map(({ start, end }) => ({
    start: start * pieceBytes,
    end: Math.min(end * pieceBytes, now.length),
  }));

export function union(ranges: Range[]): Range[] {
  const joined: Range[] = [];
  for (const { start, end } of ranges.sort((one, other) => one.start - other.start)) {
    const last = joined.at(-1);
    if (last !== undefined && last.end >= start) last.end = Math.max(last.end, end);
    else joined.push({ start, end });
  }
  return joined;
}
