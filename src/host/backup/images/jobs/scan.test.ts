import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { blockBytes, hashBytes, pieceBytes } from '../blocks.ts';
import { loadNh } from '../hashes/nh.ts';
import { entryBytes } from './fingerprints.ts';
import { marks } from './job.ts';
import { scan } from './scan.ts';

const seed = randomBytes(32);
const nothing = { hashes: Buffer.alloc(hashBytes), entries: Buffer.alloc(entryBytes) };
const after = ({ hashes, entries }, block: Buffer, key = seed) =>
  scan(block, { hashes, cache: { seed: key, entries } });
const unknown = marks.learned | marks.uncompared | marks.pieces;

it('the WebAssembly computes NH as RFC 4418 defines it', () => {
  const nh = loadNh();
  const memory = Buffer.from(nh.memory.buffer);
  randomBytes(memory.length).copy(memory);
  const [at, out] = [8192, 16_384];
  nh.run(at, pieceBytes, out);
  for (const pass of [0, 1]) {
    const word = (byte: number) =>
      BigInt((memory.readUInt32LE(at + byte) + memory.readUInt32LE(32 * pass + byte)) >>> 0);
    let sum = 0n;
    for (let byte = 0; byte < pieceBytes; byte += 4) if (byte % 32 < 16) sum += word(byte) * word(byte + 16);
    expect(memory.readBigUInt64LE(out + 8 * pass)).toBe(BigInt.asUintN(64, sum));
  }
});

it.each([seed, Buffer.alloc(32)])('one changed bit marks its piece and no other, with seed %#', (key) => {
  const block = Buffer.alloc(blockBytes).fill(1, 0, 1);
  let last = after(nothing, block, key);
  for (let byte = blockBytes - 1; byte > 0; byte -= 257) {
    block[byte] ^= 1 << (byte % 8);
    last = after(last, block, key);
    expect(last.marks[0]).toBe(marks.learned | (1 << Math.floor(byte / pieceBytes)));
  }
});

it('an entry that is stale, torn, damaged or of another seed is not used', () => {
  // All pieces alike: their differences would cancel out in a plain checksum.
  const [first, second] = [Buffer.alloc(blockBytes, 1), Buffer.alloc(blockBytes, 2)];
  const [stale, good] = [after(nothing, first).entries, after(nothing, second)];
  const bad = [stale, nothing.entries, after(nothing, second, randomBytes(32)).entries];
  for (let byte = 16; byte < entryBytes; byte += 16)
    bad.push(Buffer.concat([stale.subarray(0, byte), good.entries.subarray(byte)]));
  for (let byte = 0; byte < entryBytes; byte++)
    bad.push(Buffer.from(good.entries).fill(good.entries[byte] ^ 1, byte, byte + 1));
  for (const entries of bad) expect(after({ ...good, entries }, first).marks[0]).toBe(unknown);
});

it('a whole reading fills the cache, and writes nothing', () => {
  const block = randomBytes(blockBytes);
  const good = after(nothing, block);
  const again = after({ ...good, entries: nothing.entries }, block);
  expect([again.marks[0], again.entries, after(again, block).marks[0]]).toEqual([
    marks.learned,
    good.entries,
    0,
  ]);
});
