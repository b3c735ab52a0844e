import {
  add32,
  advance,
  type Code,
  end,
  get,
  load,
  loadFunction,
  loop,
  repeatIfLess,
  set,
  tee,
  vector,
} from './webAssembly.ts';

/**
 * NH, the keyed hash of UMAC (RFC 4418, 5.2), in WebAssembly: Node has no hash that is quick for pieces of 4 KiB. It
 * runs twice, the second time with the key shifted by 32 bytes. Whoever lacks the key makes two inputs of one length
 * collide with a chance of 2^-64, whatever they are.
 */
export interface Nh {
  /** 128 KiB. The key is at its beginning, and 32 bytes longer than the longest input. */
  memory: { buffer: ArrayBuffer };
  /** Writes 16 bytes to `out`. `length`: a multiple of 32. */
  run(at: number, length: number, out: number): void;
}

const [at, length, out, key, left, right, firstSum] = [0, 1, 2, 3, 4, 5, 6];
const lane = (local: number, index: number): Code => [...get(local), ...vector(0x1d), index];
const add64 = vector(0xce);
const multiplyLow = vector(0xde);
const multiplyHigh = vector(0xdf);
const addAndStore = (offset: number): Code => [0x7c, 0x37, 0, offset];

/** Adds four products of two words each, both with their word of the key, to the sum of this pass. */
const step = (pass: number): Code[] => [
  get(firstSum + pass),
  ...[load(at, 0), load(key, 32 * pass), add32, tee(left)],
  ...[load(at, 16), load(key, 32 * pass + 16), add32, tee(right)],
  ...[multiplyLow, add64, get(left), get(right), multiplyHigh, add64],
  set(firstSum + pass),
];
const result = (pass: number): Code[] => [
  get(out),
  lane(firstSum + pass, 0),
  lane(firstSum + pass, 1),
  addAndStore(8 * pass),
];

/** Undefined if it cannot run here. */
export const loadNh = (): Nh | undefined =>
  loadFunction({
    parameters: 3,
    integers: 1,
    vectors: 4,
    body: [
      ...[loop, ...step(0), ...step(1)],
      ...[advance(at, 32), advance(key, 32), get(key), get(length), repeatIfLess, end],
      ...[...result(0), ...result(1)],
    ],
  });
