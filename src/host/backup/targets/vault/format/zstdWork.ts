import { compress, decompress, init } from '@bokuweb/zstd-wasm';
import { free } from './memory.ts';

export interface ZstdOrder {
  bytes: Uint8Array;
  /** Undefined to unpack. */
  level: number | undefined;
}
export interface ZstdAnswer {
  bytes?: Uint8Array;
  error?: { message: string };
}

let loading: Promise<void> | undefined;

/** The answer has no bytes if zstd refuses. */
export async function carryOutZstd({ bytes, level }: ZstdOrder): Promise<ZstdAnswer> {
  loading ??= init();
  await loading;
  try {
    return { bytes: level === undefined ? decompress(bytes) : compress(bytes, level) };
  } catch {
    return {};
  } finally {
    free(bytes);
  }
}
