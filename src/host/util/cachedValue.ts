export interface CacheOptions {
  /** Milliseconds after which the value is read anew, in case a change was missed. */
  maximumAgeMs?: number;
  /** Cheap to read, and changes when the value may have changed. */
  stamp?: () => string;
}

/**
 * Caches a value that is expensive to read, until it is marked as outdated. Concurrent readers share one
 * read. Failures are not cached.
 */
export class CachedValue<T> {
  readonly #read: () => Promise<T>;
  readonly #options: CacheOptions;
  #known: { value: Promise<T>; at: number; stamp: string | undefined } | undefined;

  constructor(read: () => Promise<T>, options: CacheOptions = {}) {
    this.#read = read;
    this.#options = options;
  }

  get(): Promise<T> {
    const { maximumAgeMs = Number.POSITIVE_INFINITY, stamp } = this.#options;
    const [at, present] = [performance.now(), stamp?.()];
    const known = this.#known;
    if (known !== undefined && known.stamp === present && at - known.at < maximumAgeMs) return known.value;
    const value = this.#read();
    this.#known = { value, at, stamp: present };
    value.catch(() => {
      if (this.#known?.value === value) this.#known = undefined;
    });
    return value;
  }

  invalidate(): void {
    this.#known = undefined;
  }
}
