import type { FileHandle } from 'node:fs/promises';
import { allSucceed } from '../../../../util/queue.ts';
import type { Pace } from '../../../adapters/linux/ssh/ssh.ts';
import { blockBytes } from '../blocks.ts';
import { DirectIo, suitsDirect } from '../directIo.ts';
import { bytesIn, type Span } from '../jobs/job.ts';
import { threads } from '../jobs/threads.ts';
import { flushEvery } from '../pacedImage.ts';
import { readAll, writeAll } from '../rawImage.ts';

/** A large file that is being written. The disk works meanwhile, so little is left for the last flush. */
export class OutputFile {
  readonly #file: FileHandle;
  readonly #writes = new Set<Promise<unknown>>();
  readonly #direct: DirectIo;
  readonly #pace: Pace | undefined;
  /** Set once direct writes have stopped. Resolves when the last has ended. */
  #cached: Promise<unknown> | undefined;
  #unflushed = 0;
  #flushing: Promise<void> | undefined;
  /** The kernel reports a write that it has lost only once, so the next flush would succeed. */
  #failure: Error | undefined;

  /** `pace`: only for a file on network storage. */
  constructor(file: FileHandle, pace?: Pace) {
    this.#pace = pace;
    this.#file = file;
    this.#direct = new DirectIo(file, 'write');
  }

  async read(position: number, into: Buffer): Promise<Buffer> {
    // The kernel reads ahead, and must not cache what a direct write is about to replace.
    this.#cached ??= Promise.allSettled(this.#writes);
    await this.#cached;
    await this.#pace?.(into.length);
    return await readAll(this.#file, position, into);
  }

  async write(data: Buffer, spans: readonly Span[]): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const isDirect = ({ length, position }: Span): boolean =>
      this.#cached === undefined && suitsDirect(data, position, length);
    const writing = allSucceed([
      this.#writeCached(
        data,
        spans.filter((span) => !isDirect(span)),
      ),
      ...spans.filter(isDirect).map((span) => this.#writeDirect(data, span)),
    ]);
    this.#writes.add(writing);
    await writing.finally(() => this.#writes.delete(writing));
    await this.#pace?.(bytesIn(spans));
  }

  resize(length: number): Promise<void> {
    return this.#file.truncate(length);
  }

  async flush(): Promise<void> {
    await allSucceed([this.#flushing, this.#file.sync()]);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Waits for all writes: the next file to be opened gets the number that their thread uses. */
  async close(): Promise<void> {
    this.#failure ??= new Error('the file is closed');
    await Promise.allSettled(this.#writes);
    await this.#direct.close();
    await this.#file.close();
  }

  async #writeCached(data: Buffer, spans: readonly Span[]): Promise<void> {
    await threads.write(this.#file, data, spans);
    // A small write costs the disk as much as one of a block.
    this.#flushIfDue(spans.reduce((sum, { length }) => sum + Math.max(length, blockBytes), 0));
  }

  #flushIfDue(written: number): void {
    this.#unflushed += written;
    if (this.#unflushed < flushEvery || this.#flushing !== undefined) return;
    this.#unflushed = 0;
    this.#flushing = this.#file.datasync().then(
      () => {
        this.#flushing = undefined;
      },
      (error: Error) => {
        this.#failure ??= error;
      },
    );
  }

  async #writeDirect(data: Buffer, span: Span): Promise<void> {
    const bytes = data.subarray(span.at, span.at + span.length);
    // It may still lie in the cache of a controller or a virtual disk. Flushing that holds up the next writes, so it is done less often.
    if (await this.#direct.attempt((file) => writeAll(file, span.position, bytes)))
      this.#flushIfDue(span.length / 4);
    else await this.#writeCached(data, [span]);
  }
}
