/** Lets only so many pieces of work run at the same time. The others wait, in the order in which they came. */
export class AtOnce {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(most: number) {
    this.#free = most;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    }
  }
}

/** Like `Promise.all` of a `map`, for `most` items at a time. After a failure, no further item is begun. */
export async function mapAtOnce<T, R>(
  items: readonly T[],
  most: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const left = [...items.entries()].reverse();
  const worker = async (): Promise<void> => {
    try {
      for (let next = left.pop(); next !== undefined; next = left.pop())
        results[next[0]] = await work(next[1]);
    } finally {
      left.length = 0;
    }
  };
  await Promise.all(Array.from({ length: most }, worker));
  return results;
}
