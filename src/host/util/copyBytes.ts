/**
 * Copies all of `source`, which must fit. `copy` and `set` go byte by byte if either side is shared between threads and
 * the two are not aligned alike; `fill` is a plain memcpy.
 */
export function copyBytes(source: Uint8Array, target: Buffer, at: number): void {
  if (source.length > 0) target.fill(source, at, at + source.length);
}
