import { blake3 as portableBlake3 } from '@noble/hashes/blake3.js';
import { copyBytes } from '../../../util/copyBytes.ts';
import {
  add32,
  advance,
  type Code,
  constant,
  end,
  get,
  load,
  loadFunction,
  loop,
  repeatIfLess,
  set,
  store,
  tee,
  vector,
  type WasmModule,
} from './webAssembly.ts';

/**
 * BLAKE3 in four lanes of WebAssembly SIMD, which the libraries for Node lack: they are no quicker than SHA-256. The
 * terms and constants are those of section 2 of the BLAKE3 paper. A lane works on one chunk, or on one parent node.
 */

const [chunkBytes, messageBytes, valueBytes, lanes] = [1024, 64, 32, 4];
const flags = { chunkStart: 1, chunkEnd: 2, parent: 4, root: 8 };
const initialValue = [
  0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
];
const permutation = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8];
const rounds = 7;

/** The input lies at the beginning of the memory, and the chaining values behind the longest one. */
const longestInput = 100 * chunkBytes;
const valuesAt = longestInput;

/** Each lane reads `length` bytes, and the next lane those behind them. Its counter is higher by `counterStep`. */
const [at, length, counter, counterStep, firstFlags, lastFlags, out] = [0, 1, 2, 3, 4, 5, 6];
const [done, address] = [7, 8];
/** The first locals of four groups of vectors: 16 words of state, 16 of the message, and 4 spare ones twice. */
const [state, message, rows, pairs] = [9, 25, 41, 45];

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const [add, multiply, equals, or, select] = [[0x6a], [0x6c], [0x46], [0x72], [0x1b]];
const [splat, xor, vectorOr] = [vector(0x11), vector(0x51), vector(0x50)];
const [shiftLeft, shiftRight, multiply32] = [vector(0xab), vector(0xad), vector(0xb5)];
const shuffle = (bytes: readonly number[]): Code => [...vector(0x0d), ...bytes];
const shuffleWords = (...words: number[]): Code =>
  shuffle(words.flatMap((word) => upTo(4).map((byte) => 4 * word + byte)));
const laneNumbers = [...vector(0x0c), ...upTo(lanes).flatMap((lane) => [lane, 0, 0, 0])];

/** Sets a word to its XOR with another one, rotated to the right. Whole bytes rotate with a single instruction. */
function xorAndRotate(word: number, other: number, bits: number): Code[] {
  const rotation =
    bits % 8 === 0
      ? [get(word), shuffle(upTo(16).map((byte) => (byte & ~3) + ((byte + bits / 8) & 3)))]
      : [constant(bits), shiftRight, get(word), constant(32 - bits), shiftLeft, vectorOr];
  return [get(word), get(other), xor, tee(word), ...rotation, set(word)];
}

/** One half of the function G for the four columns or diagonals, which the processor can work on side by side. */
function halfOfMix(isDiagonal: boolean, words: readonly number[], [first, second]: [number, number]): Code[] {
  return upTo(4).flatMap((column) => {
    const [a = 0, b = 0, c = 0, d = 0] = upTo(4).map(
      (row) => state + 4 * row + ((column + (isDiagonal ? row : 0)) % 4),
    );
    return [
      ...[get(a), get(message + (words[2 * column] ?? 0)), add32, get(b), add32, set(a)],
      ...xorAndRotate(d, a, first),
      ...[get(c), get(d), add32, set(c)],
      ...xorAndRotate(b, c, second),
    ];
  });
}

function allRounds(): Code[] {
  const code: Code[] = [];
  let order = upTo(16);
  for (let round = 0; round < rounds; round++) {
    for (const isDiagonal of [false, true]) {
      const words = order.slice(isDiagonal ? 8 : 0);
      code.push(...halfOfMix(isDiagonal, words, [16, 12]), ...halfOfMix(isDiagonal, words.slice(1), [8, 7]));
    }
    const before = order;
    order = permutation.map((index) => before[index] ?? 0);
  }
  return code;
}

/** Exchanges the rows and columns of four vectors of four words. */
const transpose = (from: number, to: number): Code[] => [
  ...[0, 2].flatMap((row) => [
    ...[get(from + row), get(from + row + 1), shuffleWords(0, 4, 1, 5), set(pairs + row)],
    ...[get(from + row), get(from + row + 1), shuffleWords(2, 6, 3, 7), set(pairs + row + 1)],
  ]),
  ...[0, 1].flatMap((half) => [
    ...[get(pairs + half), get(pairs + half + 2), shuffleWords(0, 1, 4, 5), set(to + 2 * half)],
    ...[get(pairs + half), get(pairs + half + 2), shuffleWords(2, 3, 6, 7), set(to + 2 * half + 1)],
  ]),
];

const loadMessages = (): Code[] =>
  upTo(4).flatMap((quarter) => [
    ...upTo(lanes).flatMap((lane) => [
      ...[get(length), constant(lane), multiply, get(at), add, get(done), add, set(address)],
      ...[load(address, 16 * quarter), set(rows + lane)],
    ]),
    ...transpose(rows, message + 4 * quarter),
  ]);

const setWords = (first: number, values: readonly number[]): Code[] =>
  values.flatMap((value, index) => [constant(value), splat, set(state + first + index)]);

const compressLanes = (): Code[] => [
  ...setWords(0, initialValue),
  loop,
  ...loadMessages(),
  ...setWords(8, initialValue.slice(0, 4)),
  ...[laneNumbers, get(counterStep), splat, multiply32, get(counter), splat, add32, set(state + 12)],
  ...setWords(13, [0, messageBytes]),
  ...[constant(0), get(firstFlags), get(done), select],
  advance(done, messageBytes),
  ...[get(lastFlags), constant(0), get(done), get(length), equals, select, or, splat, set(state + 15)],
  ...allRounds(),
  ...upTo(8).flatMap((word) => [get(state + word), get(state + word + 8), xor, set(state + word)]),
  ...[get(done), get(length), repeatIfLess, end],
  ...[0, 1].flatMap((half) => [
    ...transpose(state + 4 * half, rows),
    ...upTo(lanes).flatMap((lane) => [get(out), get(rows + lane), store(lane * valueBytes + 16 * half)]),
  ]),
];

let loaded: { module: WasmModule; memory: Buffer } | null | undefined;

function inLanes(): NonNullable<typeof loaded> | undefined {
  if (loaded === undefined) {
    const module = loadFunction({ parameters: 7, integers: 2, vectors: 40, body: compressLanes() });
    loaded = module === undefined ? null : { module, memory: Buffer.from(module.memory.buffer) };
  }
  return loaded ?? undefined;
}

/** False if this process can only compute BLAKE3 in JavaScript, which is ten times slower. */
export const isBlake3Quick = (): boolean => inLanes() !== undefined;

/** The usual hash of 32 bytes, as `b3sum` prints it. */
export function blake3(data: Uint8Array): Buffer {
  const isWholeChunks = data.length % chunkBytes === 0 && data.length > chunkBytes;
  const found = isWholeChunks && data.length <= longestInput ? inLanes() : undefined;
  if (found === undefined) return Buffer.from(portableBlake3(data));
  const { module, memory } = found;
  copyBytes(data, memory, 0);
  const valueAt = (index: number): number => valuesAt + index * valueBytes;
  // Lanes beyond the end work on whatever lies there, and nothing uses their values.
  let count = data.length / chunkBytes;
  for (let chunk = 0; chunk < count; chunk += lanes)
    module.run(chunk * chunkBytes, chunkBytes, chunk, 1, flags.chunkStart, flags.chunkEnd, valueAt(chunk));
  for (; count > 1; count = Math.ceil(count / 2)) {
    const parents = Math.floor(count / 2);
    // A node without a neighbour moves up a level as it is.
    const single = count % 2 === 1 ? Buffer.from(memory.subarray(valueAt(count - 1), valueAt(count))) : null;
    const last = count === 2 ? flags.root : 0;
    for (let parent = 0; parent < parents; parent += lanes)
      module.run(valueAt(2 * parent), messageBytes, 0, 0, flags.parent, last, valueAt(parent));
    single?.copy(memory, valueAt(parents));
  }
  return Buffer.from(memory.subarray(valueAt(0), valueAt(1)));
}
