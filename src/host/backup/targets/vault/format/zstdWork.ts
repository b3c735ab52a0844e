import { compress, decompress, init } from '@bokuweb/zstd-wasm';
import { free } from '../../../images/deadBuffers.ts';

export interface ZstdRequest {
  bytes: Uint8Array;
  /** Undefined to unpack. */
  level: number | undefined;
}
export interface ZstdAnswer {
  bytes?: Uint8Array;
  error?: { message: string };
}

/** Kept with the library: a second `init` leaves it with the functions of one instance and the memory of another. */
const library: typeof init & { loading?: Promise<void> } = init;

/** Any code of zstd but that for a lack of memory, which says nothing about the data. */
const refusal = /with code -(?!64$)\d+$/;

/** The answer has no bytes if zstd refuses. */
export async function carryOutZstd({ bytes, level }: ZstdRequest): Promise<ZstdAnswer> {
  library.loading ??= init();
  await library.loading;
  try {
    return { bytes: level === undefined ? decompress(bytes) : compress(bytes, level) };
  } catch (error) {
    return refusal.test(String(error)) ? {} : { error: { message: `zstd has failed: ${String(error)}` } };
  } finally {
    free(bytes);
  }
}
