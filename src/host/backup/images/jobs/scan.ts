import { blockBytes, blockCount, hashBytes, hashOf, isZero, pieceBytes } from '../blocks.ts';
import type { HashKind } from '../hashes/hashKind.ts';
import { entryBytes, Fingerprints } from './fingerprints.ts';
import { type Known, marks, type Scanned } from './job.ts';

const uncompared = marks.pieces | marks.uncompared;

/** Quicker than `subarray` of a Buffer. The last record may be short. */
const recordOf = (all: Uint8Array, index: number, bytes: number): Uint8Array =>
  new Uint8Array(all.buffer, all.byteOffset + index * bytes, Math.min(bytes, all.length - index * bytes));

/** The one loop that looks at the data of disks: hashes the blocks of a job, and finds what a target lacks of them. */
export function scan(data: Uint8Array, known: Known | undefined, kind?: HashKind): Scanned {
  const count = blockCount(data.length);
  const found: Scanned = {
    hashes: Buffer.alloc(count * hashBytes),
    marks: new Uint32Array(count),
    entries: Buffer.alloc(known?.cache === undefined ? 0 : count * entryBytes),
  };
  if (known?.cache !== undefined) found.entries.set(known.cache.entries);
  const prints = known?.cache && Fingerprints.with(known.cache.seed);
  for (let index = 0; index < count; index++) {
    const block = recordOf(data, index, blockBytes);
    const hash = hashOf(block, kind);
    found.hashes.set(hash, index * hashBytes);
    if (known === undefined) {
      found.marks[index] = isZero(hash) ? 0 : marks.pieces;
      continue;
    }
    const before = recordOf(known.hashes, index, hashBytes);
    let mark = byHashes(block, hash, before);
    if (prints !== undefined && block.length === blockBytes && !isZero(hash)) {
      const entry = recordOf(found.entries, index, entryBytes);
      const isKnown = !isZero(before) && prints.recall(entry, before);
      if (mark !== 0 || !isKnown) {
        const different = prints.learn(block, hash, entry);
        mark = marks.learned | (isKnown && different !== 0 ? different : mark);
      }
    }
    found.marks[index] = mark;
  }
  return found;
}

function byHashes(block: Uint8Array, hash: Buffer, before: Uint8Array): number {
  if (hash.equals(before)) return 0;
  if (isZero(hash)) return marks.cleared;
  if (!isZero(before)) return uncompared;
  let pieces = 0;
  for (let piece = 0; piece * pieceBytes < block.length; piece++)
    if (block[piece * pieceBytes] !== 0 || !isZero(recordOf(block, piece, pieceBytes))) pieces |= 1 << piece;
  return pieces;
}
