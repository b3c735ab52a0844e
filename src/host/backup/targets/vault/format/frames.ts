// A part holds an index and frames of zstd. A frame holds records, each of which changes some bytes of a file.
import { limits } from '../../../../../contract/limits.ts';
import { MiB } from '../../../../../util/units.ts';
import { copyBytes } from '../../../../util/copyBytes.ts';
import { type Range, split } from '../../../images/blocks.ts';
import { longAt } from '../../../images/nbd/protocol.ts';
import { damage } from './damage.ts';

export const headBytes = 16;
const entryBytes = 20;
/** Of a skippable frame, which the program zstd passes over. */
const indexMagic = 0x184d_2a50;
/** Their index fits into the first chunk of age. */
export const mostFrames = 3000;
/** A reader holds a frame while it is within its range, and one for each night at a time. So a wide frame must be small. */
export const narrowBytes = 16 * MiB;
const mostWideBytes = 32 * 1024;

export interface Change extends Range {
  /** Undefined for zeros. */
  data?: Buffer | undefined;
}

/** The range is that of the file in which all its records lie. */
export interface Frame extends Range {
  bytes: Buffer;
}

/** Gathers changes into frames of up to 1 MiB of data, not packed yet. */
export function* framesOf(changes: readonly Change[]): Generator<Frame, void> {
  let gathered: Change[] = [];
  let size = 0;
  for (const change of [...changes].sort((one, other) => one.start - other.start)) {
    for (const { start, end } of split([change], MiB)) {
      const data = change.data?.subarray(start - change.start, end - change.start);
      const added = headBytes + (data?.length ?? 0);
      const isWide = end - (gathered[0]?.start ?? start) > narrowBytes;
      if (size + added > (isWide ? mostWideBytes : MiB + headBytes)) {
        yield frameOf(gathered, size);
        gathered = [];
        size = 0;
      }
      gathered.push({ start, end, data });
      size += added;
    }
  }
  if (size > 0) yield frameOf(gathered, size);
}

function frameOf(changes: readonly Change[], size: number): Frame {
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  for (const { start, end, data } of changes) {
    at = bytes.writeBigUInt64BE(BigInt(start), at);
    at = bytes.writeUInt32BE(end - start, at);
    at = bytes.writeUInt32BE(data === undefined ? 1 : 0, at);
    if (data !== undefined) copyBytes(data, bytes, at);
    at += data?.length ?? 0;
  }
  return { start: changes[0]?.start ?? 0, end: changes.at(-1)?.end ?? 0, bytes };
}

/**
 * Calls `each` for every record. `at`: where its data begins, or undefined for zeros. `storedFor`: how many bytes stand for
 * the data of a record of this length.
 */
export function forEachRecord(
  records: Buffer,
  each: (start: number, length: number, at: number | undefined) => void,
  storedFor: (length: number) => number = (length) => length,
): void {
  for (let at = 0; at < records.length;) {
    if (at + headBytes > records.length) throw damage('a record is cut');
    const [start, length] = [longAt(records, at), records.readUInt32BE(at + 8)];
    const data = records.readUInt32BE(at + 12) === 0 ? at + headBytes : undefined;
    at += headBytes + (data === undefined ? 0 : storedFor(length));
    if (at > records.length) throw damage('a record is cut');
    each(start, length, data);
  }
}

/** Applies the records of a frame to `into`, which holds the file from `offset` on. */
export function applyFrame(records: Buffer, offset: number, into: Buffer): void {
  forEachRecord(records, (place, length, data) => {
    const start = place - offset;
    const from = Math.max(0, start);
    const to = Math.min(into.length, start + length);
    if (from >= to) return;
    if (data === undefined) into.fill(0, from, to);
    else copyBytes(records.subarray(data + from - start, data + to - start), into, from);
  });
}

export interface IndexEntry extends Range {
  /** Of the packed frame. */
  length: number;
}

export const indexBytes = (frames: number): number => 8 + frames * entryBytes;

/** `entries`: the room that was left for it. Entries without a frame are zeros. */
export function encodeIndex(frames: readonly IndexEntry[], entries = frames.length): Buffer {
  const index = Buffer.alloc(indexBytes(entries));
  let at = index.writeUInt32LE(entries * entryBytes, index.writeUInt32LE(indexMagic));
  for (const { start, end, length } of frames) {
    at = index.writeBigUInt64BE(BigInt(start), at);
    at = index.writeBigUInt64BE(BigInt(end), at);
    at = index.writeUInt32BE(length, at);
  }
  return index;
}

/** `at`: where each frame begins in the part. */
export function parseIndex(beginning: Buffer): (IndexEntry & { at: number })[] {
  const isIndex = beginning.length >= 8 && beginning.readUInt32LE(0) === indexMagic;
  const count = isIndex ? beginning.readUInt32LE(4) / entryBytes : Number.NaN;
  if (!Number.isInteger(count) || indexBytes(count) > beginning.length) throw damage('it has no index');
  let end = indexBytes(count);
  return Array.from({ length: count }, (_, number) => {
    const entry = indexBytes(number);
    const length = beginning.readUInt32BE(entry + 16);
    if (length > limits.vaultFrame.value) throw damage('a frame is too large');
    end += length;
    return { start: longAt(beginning, entry), end: longAt(beginning, entry + 8), length, at: end - length };
  }).filter(({ length }) => length > 0);
}
