import { hkdfSync } from 'node:crypto';
import { copyBytes } from '../../../util/copyBytes.ts';
import { blockBytes, hashBytes, pieceBytes } from '../blocks.ts';
import { loadNh, type Nh } from '../hashes/nh.ts';
import { piecesInBlock } from './job.ts';

const printBytes = 16;
const printsBytes = piecesInBlock * printBytes;
export const entryBytes = printsBytes + printBytes;
export const seedBytes = 32;

/** In the memory of `Nh`. The hash of its block lies just before an entry. */
const places = { old: 8192, now: 9216, seal: 10_240, block: blockBytes };

/**
 * Tells which pieces of a block have changed, without the old data. The entry of a block holds a fingerprint of each
 * piece, and a seal over these and the block's hash. So an entry that is stale, torn, damaged or made with another
 * seed is never used. Guests do not know the seed, and cannot make two pieces look alike.
 */
export class Fingerprints {
  static #ofThread: Fingerprints | null | undefined;
  readonly #nh: Nh;
  readonly #bytes: Buffer;
  readonly #words: Int32Array;
  #seed: Buffer | undefined;

  private constructor(nh: Nh) {
    this.#nh = nh;
    this.#bytes = Buffer.from(nh.memory.buffer);
    this.#words = new Int32Array(nh.memory.buffer);
  }

  /** Good until the next call. Undefined if this machine cannot make fingerprints. */
  static with(seed: Uint8Array): Fingerprints | undefined {
    if (Fingerprints.#ofThread === undefined) {
      const nh = loadNh();
      Fingerprints.#ofThread = nh === undefined ? null : new Fingerprints(nh);
    }
    const prints = Fingerprints.#ofThread ?? undefined;
    if (prints !== undefined && prints.#seed?.equals(seed) !== true) {
      // Any seed gives a good key, even one that damage has turned into zeros.
      prints.#bytes.set(new Uint8Array(hkdfSync('sha256', seed, '', 'fingerprints', pieceBytes + 32)));
      prints.#seed = Buffer.from(seed);
    }
    return prints;
  }

  /** True if this entry belongs to a block with this hash. */
  recall(entry: Uint8Array, hash: Uint8Array): boolean {
    this.#bytes.set(entry, places.old);
    this.#seal(places.old, hash, places.seal);
    return !this.#differ(places.old + printsBytes, places.seal);
  }

  /** Fills the entry of a whole block. Returns a bit for each piece that differs from the entry last recalled. */
  learn(block: Uint8Array, hash: Uint8Array, entry: Uint8Array): number {
    copyBytes(block, this.#bytes, places.block);
    let different = 0;
    for (let piece = 0; piece < piecesInBlock; piece++) {
      const at = piece * printBytes;
      this.#nh.run(places.block + piece * pieceBytes, pieceBytes, places.now + at);
      if (this.#differ(places.now + at, places.old + at)) different |= 1 << piece;
    }
    this.#seal(places.now, hash, places.now + printsBytes);
    entry.set(new Uint8Array(this.#words.buffer, places.now, entryBytes));
    return different;
  }

  #seal(entry: number, hash: Uint8Array, out: number): void {
    this.#bytes.set(hash, entry - hashBytes);
    this.#nh.run(entry - hashBytes, hashBytes + printsBytes, out);
  }

  #differ(one: number, other: number): boolean {
    const words = this.#words;
    for (let word = 0; word < printBytes / 4; word++)
      if (words[(one >> 2) + word] !== words[(other >> 2) + word]) return true;
    return false;
  }
}
