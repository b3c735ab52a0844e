import { compress, decompress, init } from '@bokuweb/zstd-wasm';

export interface ZstdRequest {
  parts: Uint8Array[];
  /** Undefined to unpack. */
  level: number | undefined;
}
export interface ZstdAnswer {
  /** One for each part: undefined if zstd refuses it. */
  made?: (Uint8Array | undefined)[];
  error?: { message: string };
}

/** Kept with the library: a second `init` leaves it with the functions of one instance and the memory of another. */
const library: typeof init & { loading?: Promise<void> } = init;

/** Any code of zstd but that for a lack of memory, which says nothing about the data. */
const refusal = /with code -(?!64$)\d+$/;

export async function carryOutZstd({ parts, level }: ZstdRequest): Promise<ZstdAnswer> {
  library.loading ??= init();
  await library.loading;
  const make = (bytes: Uint8Array): Uint8Array | undefined => {
    try {
      return level === undefined ? decompress(bytes) : compress(bytes, level);
    } catch (error) {
      if (refusal.test(String(error))) return undefined;
      throw error;
    }
  };
  try {
    return { made: parts.map(make) };
  } catch (error) {
    return { error: { message: `zstd has failed: ${String(error)}` } };
  }
}
