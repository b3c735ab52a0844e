// An entry of a second-level table with subclusters: what an image has of one block. Source: docs/interop/qcow2.txt of QEMU.
import { piecesInBlock } from '../jobs/job.ts';
import { clusterBytes, placeIn, sectorBytes, setNumber, setPlace } from './layout.ts';

export const entryBytes = 16;
export const entriesInTable = clusterBytes / entryBytes;
const subclusterBytes = clusterBytes / 32;
/** A mask has a bit for each of the 32 subclusters, the lowest for the first. */
export const allSubclusters = -1;
const compressedFlag = 0x4000_0000;
const sectorsShift = 22;

export interface Entry {
  /** Where its cluster or its frame begins in the file. 0 if it has none. */
  place: number;
  /** From `place` to the end of the last sector of its frame. 0 if the block is not compressed. */
  frameBytes: number;
  /** Masks: the subclusters that read as zeros, and those that have data. All others come from the backing file. */
  zeros: number;
  data: number;
}

export const noEntry: Entry = { place: 0, frameBytes: 0, zeros: 0, data: 0 };
export const zeroEntry: Entry = { ...noEntry, zeros: allSubclusters };
export const frameEntry = (place: number, frameBytes: number): Entry => ({
  place,
  frameBytes,
  zeros: 0,
  data: allSubclusters,
});

/** The subclusters for which the backing file is not asked. */
export const covered = ({ zeros, data }: Entry): number => zeros | data;
/** The bytes of the file that belong to it. */
export const lengthOf = ({ place, frameBytes }: Entry): number =>
  place === 0 ? 0 : frameBytes || clusterBytes;

export function readEntry(table: Buffer, at: number): Entry {
  const [high, place] = [table.readUInt32BE(at), placeIn(table, at)];
  if ((high & compressedFlag) === 0)
    return { place, frameBytes: 0, zeros: table.readInt32BE(at + 8), data: table.readInt32BE(at + 12) };
  const sectors = 1 + ((high >>> sectorsShift) & 0xff);
  return frameEntry(place, sectors * sectorBytes - (place % sectorBytes));
}

/** False for an entry that QEMU would refuse. */
export const isValid = ({ place, frameBytes, zeros, data }: Entry): boolean =>
  frameBytes > 0
    ? place > 0
    : place % clusterBytes === 0 && (zeros & data) === 0 && (place > 0 || data === 0);

/** A frame must begin and end with a sector. */
export function writeEntry(table: Buffer, at: number, { place, frameBytes, zeros, data }: Entry): void {
  if (frameBytes === 0) setPlace(table, at, place);
  else setNumber(table, at, place, compressedFlag + ((frameBytes / sectorBytes - 1) << sectorsShift));
  table.writeInt32BE(zeros, at + 8);
  table.writeInt32BE(frameBytes === 0 ? data : 0, at + 12);
}

/** A piece is two subclusters. `pieces`: as in the marks of a job. */
export function subclustersOf(pieces: number): number {
  let mask = 0;
  for (let piece = 0; piece < piecesInBlock; piece++)
    if (((pieces >> piece) & 1) === 1) mask |= 3 << (2 * piece);
  return mask;
}

/** Calls `each` with the bytes of a block that each run of subclusters in the mask covers. */
export function eachRun(mask: number, each: (start: number, end: number) => void): void {
  if (mask === allSubclusters) return each(0, clusterBytes);
  for (let left = mask; left !== 0;) {
    const start = 31 - Math.clz32(left & -left);
    let end = start + 1;
    while (end < 32 && ((left >> end) & 1) === 1) end++;
    each(start * subclusterBytes, end * subclusterBytes);
    left = end === 32 ? 0 : left & (-1 << end);
  }
}
