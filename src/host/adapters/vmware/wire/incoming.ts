import type { Readable } from 'node:stream';
import { copyBytes } from '../../../util/copyBytes.ts';
import { freeChunk } from '../../../util/freeChunk.ts';

/** With more unread bytes, the stream is paused. */
const mostUnread = 2 ** 20;

interface Wanted {
  target: Buffer;
  isShared: boolean;
  filled: number;
  resolve(): void;
  reject(error: Error): void;
}

function put(wanted: Wanted, bytes: Buffer): void {
  // `copy` is the cheaper call, which counts for pieces as small as the records of TLS.
  if (wanted.isShared) copyBytes(bytes, wanted.target, wanted.filled);
  else bytes.copy(wanted.target, wanted.filled);
  wanted.filled += bytes.length;
}

/** Reads exact amounts from a stream, with one copy. One read at a time. */
export class Incoming {
  readonly #stream: Readable;
  readonly #chunks: Buffer[] = [];
  #unread = 0;
  #wanted: Wanted | undefined;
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
      this.#wanted = {
        target,
        isShared: target.buffer instanceof SharedArrayBuffer,
        filled: 0,
        resolve,
        reject,
      };
      this.#serve();
      if (this.#unread < mostUnread) this.#stream.resume();
    });
  }

  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    await this.fill(bytes);
    return bytes;
  }

  /** Rejects the pending read and all later ones. Nothing is written to their buffers, which may be in use again. */
  abandon(error: Error): void {
    this.release();
    this.#chunks.length = 0;
    this.#error = error;
    this.#serve();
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
      const copied = Math.min(chunk.length, wanted.target.length - wanted.filled);
      put(wanted, copied < chunk.length ? chunk.subarray(0, copied) : chunk);
      this.#unread -= copied;
      if (copied < chunk.length) this.#chunks.unshift(chunk.subarray(copied));
      else freeChunk(this.#stream, chunk);
    }
    this.#wanted = undefined;
    wanted.resolve();
  }
}
