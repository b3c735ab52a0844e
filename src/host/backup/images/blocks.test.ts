import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { blockBytes, differentBytes, hashesOf, pieceBytes } from './blocks.ts';

describe('blocks', () => {
  it('of zeros have a hash of zeros, whatever their length', () => {
    const hashes = hashesOf(
      Buffer.concat([Buffer.alloc(blockBytes), Buffer.alloc(blockBytes, 1), Buffer.alloc(100)]),
    );
    expect(hashes.length).toBe(96);
    expect(hashes.subarray(0, 32).equals(Buffer.alloc(32))).toBe(true);
    expect(hashes.subarray(32, 64).equals(Buffer.alloc(32))).toBe(false);
    expect(hashes.subarray(64).equals(Buffer.alloc(32))).toBe(true);
  });

  it('are compared in pieces of 4 KiB; copying those that differ makes them equal', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(blockBytes + 99), { maxLength: 8 }), (changes) => {
        const before = randomBytes(blockBytes + 100);
        const now = Buffer.from(before);
        for (const at of changes) now[at] = (now[at] ?? 0) ^ 1;
        const different = differentBytes(before, now);
        const copied = different.reduce((sum, { start, end }) => sum + end - start, 0);
        for (const { start, end } of different) now.copy(before, start, start, end);
        expect(before.equals(now)).toBe(true);
        expect(copied).toBeLessThanOrEqual(changes.length * pieceBytes);
      }),
    );
  });
});
