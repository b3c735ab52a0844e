import type { Readable } from 'node:stream';

/** With more unread bytes, the stream is paused. */
const mostUnread = 2 ** 20;

/** Reads exact amounts from a stream, with one copy. One read at a time. */
export class Incoming {
  readonly #stream: Readable;
  readonly #chunks: Buffer[] = [];
  #unread = 0;
  #wanted: { target: Buffer; filled: number; resolve(): void; reject(error: Error): void } | undefined;
  #error: Error | undefined;

  /** `lost`: the error of reads after the stream has ended. */
  constructor(stream: Readable, lost: () => Error) {
    this.#stream = stream;
    stream.on('data', this.#onData);
    stream.once('close', () => {
      this.#error = lost();
      this.#serve();
    });
  }

  fill(target: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#wanted = { target, filled: 0, resolve, reject };
      this.#serve();
      if (this.#unread < mostUnread) this.#stream.resume();
    });
  }

  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    await this.fill(bytes);
    return bytes;
  }

  /** Leaves the stream to another reader. */
  release(): void {
    this.#stream.off('data', this.#onData);
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#chunks.push(chunk);
    this.#unread += chunk.length;
    this.#serve();
    if (this.#unread >= mostUnread) this.#stream.pause();
  };

  #serve(): void {
    const wanted = this.#wanted;
    if (wanted === undefined) return;
    while (wanted.filled < wanted.target.length) {
      const chunk = this.#chunks.shift();
      if (chunk === undefined) {
        if (this.#error !== undefined) wanted.reject(this.#error);
        return;
      }
      const copied = chunk.copy(wanted.target, wanted.filled);
      wanted.filled += copied;
      this.#unread -= copied;
      if (copied < chunk.length) this.#chunks.unshift(chunk.subarray(copied));
    }
    this.#wanted = undefined;
    wanted.resolve();
  }
}
