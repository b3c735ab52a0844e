/** Longer texts are worth less than the memory they take. */
const longestText = 64 * 1024;
/** Of texts and results. */
const mostBytes = 2 * 1024 * 1024;

/**
 * Remembers what a pure function made of a text, because hosts read the same small files again and again. All
 * callers share the result, so it is frozen.
 */
export class ParseCache<T> {
  readonly #known = new Map<string, T>();
  #bytes = 0;

  of(text: string, make: () => T): T {
    if (text.length > longestText) return make();
    const before = this.#known.get(text);
    if (before !== undefined) return before;
    const made = make();
    // A few kilobytes can unpack to the half megabyte of a VM's UEFI variables.
    const bytes = text.length + freeze(made);
    if (bytes > mostBytes) return made;
    if (this.#bytes + bytes > mostBytes) {
      this.#known.clear();
      this.#bytes = 0;
    }
    this.#bytes += bytes;
    this.#known.set(text, made);
    return made;
  }
}

/** Returns the size of the buffers in it. Their bytes cannot be frozen. */
function freeze(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  const bytes = Object.values(value).reduce<number>((sum, part) => sum + freeze(part), 0);
  Object.freeze(value);
  return bytes;
}
