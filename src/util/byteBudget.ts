/** Lets work run side by side as long as its bytes fit. Work begins in the order in which it came, and none is too large. */
export class ByteBudget {
  readonly #most: number;
  readonly #waiting: { bytes: number; begin: () => void }[] = [];
  #held = 0;

  constructor(most: number) {
    this.#most = most;
  }

  async holding<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    await new Promise<void>((begin) => {
      this.#waiting.push({ bytes, begin });
      this.#admit();
    });
    try {
      return await work();
    } finally {
      this.#held -= bytes;
      this.#admit();
    }
  }

  #admit(): void {
    for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
      if (this.#held > 0 && this.#held + next.bytes > this.#most) return;
      this.#held += next.bytes;
      this.#waiting.shift();
      next.begin();
    }
  }
}
