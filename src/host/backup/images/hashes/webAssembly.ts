/** Assembles a WebAssembly module of one function. Source of the codes: the binary format of WebAssembly 2.0. */

export type Code = readonly number[];

declare const WebAssembly: {
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { exports: unknown };
};

const [i32, v128] = [0x7f, 0x7b];

const unsigned = (value: number): Code =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
const signed = (value: number): Code =>
  value >= -0x40 && value < 0x40 ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...signed(value >> 7)];
const sized = (code: Code): Code => unsigned(code.length).concat(code);
const named = (name: string): Code => sized([...Buffer.from(name)]);

export const get = (local: number): Code => [0x20, local];
export const set = (local: number): Code => [0x21, local];
export const tee = (local: number): Code => [0x22, local];
export const constant = (value: number): Code => [0x41, ...signed(value | 0)];
export const vector = (operation: number): Code => [0xfd, ...unsigned(operation)];
/** Loads 16 bytes from the address that this local holds, plus `offset`. */
export const load = (address: number, offset: number): Code => [
  ...get(address),
  ...vector(0x00),
  0,
  ...unsigned(offset),
];
/** Stores a vector. Its address lies below it on the stack. */
export const store = (offset: number): Code => [...vector(0x0b), 0, ...unsigned(offset)];
export const advance = (local: number, by: number): Code => [
  ...get(local),
  ...constant(by),
  0x6a,
  ...set(local),
];
export const add32 = vector(0xae);
export const [loop, repeatIfLess, end] = [[0x03, 0x40], [0x49, 0x0d, 0], [0x0b]];

export interface WasmFunction {
  /** Its locals are numbered in this order: the parameters, which are integers, more integers, and vectors. */
  parameters: number;
  integers: number;
  vectors: number;
  body: readonly Code[];
}

export interface WasmModule {
  /** The memory has 128 KiB. */
  memory: { buffer: ArrayBuffer };
  run(...parameters: number[]): void;
}

/** Undefined if it cannot run here: on a processor without SSE 4.1, or under a limit of virtual memory. */
export function loadFunction({ parameters, integers, vectors, body }: WasmFunction): WasmModule | undefined {
  const code = [2, integers, i32, vectors, v128].concat(...body, end);
  const sections = [
    [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    [1, ...sized([1, 0x60, ...sized(Array.from({ length: parameters }, () => i32)), 0])],
    [3, ...sized([1, 0])],
    [5, ...sized([1, 0, 2])],
    [7, ...sized([2, ...named('run'), 0, 0, ...named('memory'), 2, 0])],
    [10].concat(sized([1].concat(sized(code)))),
  ];
  try {
    const module = new WebAssembly.Module(Uint8Array.from(([] as number[]).concat(...sections)));
    return new WebAssembly.Instance(module).exports as WasmModule;
  } catch {
    return undefined;
  }
}
