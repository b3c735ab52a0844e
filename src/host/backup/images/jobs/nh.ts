/**
 * NH, the keyed hash of UMAC (RFC 4418, 5.2), in WebAssembly: Node has no hash that is quick for pieces of 4 KiB. It
 * runs twice, the second time with the key shifted by 32 bytes. Whoever lacks the key makes two inputs of one length
 * collide with a chance of 2^-64, whatever they are. Source of the codes: the binary format of WebAssembly 2.0.
 */
export interface Nh {
  /** 128 KiB. The key is at its beginning, and 32 bytes longer than the longest input. */
  memory: { buffer: ArrayBuffer };
  /** Writes 16 bytes to `out`. `length`: a multiple of 32. */
  hash(at: number, length: number, out: number): void;
}

declare const WebAssembly: {
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { exports: Nh };
};

type Code = readonly number[];

const [at, length, out, key, left, right, firstSum] = [0, 1, 2, 3, 4, 5, 6];
const [i32, v128] = [0x7f, 0x7b];
const get = (local: number): Code => [0x20, local];
const set = (local: number): Code => [0x21, local];
const tee = (local: number): Code => [0x22, local];
const load = (address: number, offset: number): Code => [...get(address), 0xfd, 0x00, 0, offset];
const lane = (local: number, index: number): Code => [...get(local), 0xfd, 0x1d, index];
const add32 = [0xfd, 0xae, 0x01];
const add64 = [0xfd, 0xce, 0x01];
const multiplyLow = [0xfd, 0xde, 0x01];
const multiplyHigh = [0xfd, 0xdf, 0x01];
const addAndStore = (offset: number): Code => [0x7c, 0x37, 0, offset];
const advance = (local: number): Code => [...get(local), 0x41, 32, 0x6a, ...set(local)];
const [loop, repeatIfLess, end] = [[0x03, 0x40], [0x49, 0x0d, 0], [0x0b]];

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

const sized = (code: Code): Code => [(code.length & 0x7f) | 0x80, code.length >> 7, ...code];
const named = (name: string): Code => sized([...Buffer.from(name)]);

function assemble(): Uint8Array {
  const locals = [2, 1, i32, 4, v128];
  const body = [
    ...[locals, loop, ...step(0), ...step(1)],
    ...[advance(at), advance(key), get(key), get(length), repeatIfLess, end],
    ...[...result(0), ...result(1), end],
  ];
  const sections = {
    header: [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    types: [1, ...sized([1, 0x60, 3, i32, i32, i32, 0])],
    functions: [3, ...sized([1, 0])],
    memories: [5, ...sized([1, 0, 2])],
    exports: [7, ...sized([2, ...named('hash'), 0, 0, ...named('memory'), 2, 0])],
    code: [10, ...sized([1, ...sized(body.flat())])],
  };
  return Uint8Array.from(Object.values(sections).flat());
}

/** Undefined if it cannot run here: on a processor without SSE 4.1, or under a limit of virtual memory. */
export function loadNh(): Nh | undefined {
  try {
    return new WebAssembly.Instance(new WebAssembly.Module(assemble())).exports;
  } catch {
    return undefined;
  }
}
