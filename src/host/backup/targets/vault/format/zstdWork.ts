import { compress, decompress, init } from '@bokuweb/zstd-wasm';
import { free } from './memory.ts';

/** Level 3 saves another 4 %, and takes a tenth longer. */
const level = 2;

export interface ZstdOrder {
  bytes: Uint8Array;
  packs: boolean;
}
export interface ZstdAnswer {
  bytes?: Uint8Array;
  error?: { message: string };
}

let loading: Promise<void> | undefined;

/** The answer has no bytes if zstd refuses. */
export async function carryOutZstd({ bytes, packs }: ZstdOrder): Promise<ZstdAnswer> {
  loading ??= init();
  await loading;
  try {
    return { bytes: packs ? compress(bytes, level) : decompress(bytes) };
  } catch {
    return {};
  } finally {
    free(bytes);
  }
}
