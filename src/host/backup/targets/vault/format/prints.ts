// A print is a weak checksum of one piece of a file. It tells which pieces of an old part are outdated, without their data.
// A piece whose print differs has certainly changed. One whose print is equal is sent again, so a collision loses nothing.

import { randomInt } from 'node:crypto';
import { forEachRecord, headBytes } from './frames.ts';

const printBytes = 2;
const printValues = 2 ** (8 * printBytes);
/** It begins a skippable frame of zstd. */
const printsMagic = 0x184d_2a51;
const skippableHeadBytes = 8;
const mostSamples = 16;

/** The sum of its words of 32 bits, little-endian, folded to 16 bits. That of zeros is 0. */
export function printOf(bytes: Uint8Array, at: number, length: number): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset + at, Math.min(length, bytes.length - at));
  let sum = 0;
  for (let word = 0, end = words.byteLength - 3; word < end; word += 4)
    sum = (sum + words.getInt32(word, true)) | 0;
  return (sum ^ (sum >>> 16)) & (printValues - 1);
}

const printsBytes = (unit: number) => (length: number) => Math.ceil(length / unit) * printBytes;

/** The same records, with a print in place of each piece of `unit` bytes. */
export function printsOf(records: Buffer, unit: number): Buffer {
  let size = 0;
  forEachRecord(records, (_start, length, data) => {
    size += headBytes + (data === undefined ? 0 : printsBytes(unit)(length));
  });
  const prints = Buffer.allocUnsafe(size);
  let [from, to] = [0, 0];
  forEachRecord(records, (_start, length, data) => {
    to += records.copy(prints, to, from, from + headBytes);
    from += headBytes + (data === undefined ? 0 : length);
    for (let done = 0; data !== undefined && done < length; done += unit)
      to = prints.writeUInt16BE(printOf(records, data + done, Math.min(unit, length - done)), to);
  });
  return prints;
}

/** A range of a file that a part has written. */
export interface PrintedRecord {
  start: number;
  end: number;
  /** Where the prints of its pieces begin. Undefined for zeros. */
  at: number | undefined;
}

export function recordsIn(prints: Buffer, unit: number): PrintedRecord[] {
  const records: PrintedRecord[] = [];
  const add = (start: number, length: number, at: number | undefined): void =>
    void records.push({ start, end: start + length, at });
  forEachRecord(prints, add, printsBytes(unit));
  return records;
}

/** The print of the piece at this byte of the file. */
export const printAt = (
  prints: Buffer,
  { start, at }: PrintedRecord,
  offset: number,
  unit: number,
): number => (at === undefined ? 0 : prints.readUInt16BE(at + ((offset - start) / unit) * printBytes));

/** Pieces from all over the data of a part. Each is the number of the piece in the file, times 65,536, plus its print. */
export function samplesOf(prints: Buffer, unit: number): { samples: number[]; plain: number } {
  const records = recordsIn(prints, unit).filter(({ at }) => at !== undefined);
  const piecesIn = ({ start, end }: PrintedRecord): number => Math.ceil((end - start) / unit);
  const pieces = records.reduce((sum, record) => sum + piecesIn(record), 0);
  const count = Math.min(mostSamples, pieces);
  const border = (index: number): number => Math.floor((index * pieces) / count);
  const wanted = Array.from({ length: count }, (_, index) => randomInt(border(index), border(index + 1)));
  const samples: number[] = [];
  let passed = 0;
  for (const record of records) {
    for (; (wanted[samples.length] ?? pieces) < passed + piecesIn(record);) {
      const offset = record.start + ((wanted[samples.length] ?? 0) - passed) * unit;
      samples.push((offset / unit) * printValues + printAt(prints, record, offset, unit));
    }
    passed += piecesIn(record);
  }
  return { samples, plain: pieces * unit };
}

export const readSample = (sample: number, unit: number): { offset: number; print: number } => ({
  offset: Math.floor(sample / printValues) * unit,
  print: sample % printValues,
});

/** Prints as the end of a part, which the program zstd passes over. */
export function asSkippable(prints: Buffer): Buffer {
  const head = Buffer.alloc(skippableHeadBytes);
  head.writeUInt32LE(prints.length, head.writeUInt32LE(printsMagic));
  return Buffer.concat([head, prints]);
}

export const fromSkippable = (frame: Buffer): Buffer => frame.subarray(skippableHeadBytes);
