interface Wanted {
  into: Buffer;
  filled: number;
  onFull: () => void;
  onError: (error: Error) => void;
}

/** Divides what a socket receives into pieces of known length. */
export class Incoming {
  /** Received, but not wanted yet. */
  #chunks: Buffer[] = [];
  #wanted: Wanted | undefined;
  #error: Error | undefined;
  #isServing = false;

  /** The caller may reuse `chunk` afterwards. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#serve();
    const rest = this.#chunks.pop();
    if (rest !== undefined) this.#chunks.push(Buffer.from(rest));
  }

  /** Where the next bytes belong, if more than `least` are wanted. Report those that were put there with `filled`. */
  place(least: number): Buffer | undefined {
    const wanted = this.#wanted;
    return wanted !== undefined && wanted.into.length - wanted.filled > least
      ? wanted.into.subarray(wanted.filled)
      : undefined;
  }

  filled(length: number): void {
    if (this.#wanted !== undefined) this.#wanted.filled += length;
    this.#serve();
  }

  /** Makes the pending request for bytes, and later ones, fail with this error once the received data is used up. */
  fail(error: Error): void {
    this.#error ??= error;
    this.#serve();
  }

  /**
   * Fills `into` with the next bytes, then calls `onFull` at once, without waiting for a turn of the event loop: it
   * can ask for the next bytes of the same chunk. Requests must not overlap.
   */
  expect(into: Buffer, onFull: () => void, onError: (error: Error) => void): void {
    this.#wanted = { into, filled: 0, onFull, onError };
    this.#serve();
  }

  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    await new Promise<void>((resolve, reject) => this.expect(bytes, resolve, reject));
    return bytes;
  }

  #serve(): void {
    // True if `onFull` has asked for more: the loop below continues with that.
    if (this.#isServing) return;
    this.#isServing = true;
    while (this.#wanted !== undefined) {
      const wanted = this.#wanted;
      const first = this.#chunks[0];
      if (wanted.filled === wanted.into.length) {
        this.#wanted = undefined;
        wanted.onFull();
      } else if (first !== undefined) {
        const count = first.copy(wanted.into, wanted.filled);
        wanted.filled += count;
        if (count === first.length) this.#chunks.shift();
        else this.#chunks[0] = first.subarray(count);
      } else if (this.#error !== undefined) {
        this.#wanted = undefined;
        wanted.onError(this.#error);
      } else break;
    }
    this.#isServing = false;
  }
}
