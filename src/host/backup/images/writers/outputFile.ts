import { constants } from 'node:fs';
import { type FileHandle, open, statfs } from 'node:fs/promises';
import { allSucceed } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { blockBytes } from '../blocks.ts';
import type { Span } from '../jobs/job.ts';
import { threads } from '../jobs/threads.ts';
import { readAll, writeAll } from '../rawImage.ts';

const flushEvery = 32 * MiB;
const leastDirect = 4 * blockBytes;
/** XFS and ext4, by statfs(2). With O_DIRECT, btrfs would not compress, and NFS would commit each write. */
const directTypes = [0x5846_5342, 0xef53];

/**
 * A large file that is being written. The disk works meanwhile, so little is left for the last flush, and large writes
 * go past the page cache, which guests need more.
 */
export class OutputFile {
  readonly #file: FileHandle;
  readonly #writes = new Set<Promise<unknown>>();
  #direct: Promise<FileHandle | undefined> | undefined;
  /** Set once direct writes have stopped. Resolves when the last has ended. */
  #cached: Promise<unknown> | undefined;
  #unflushed = 0;
  #flushing: Promise<void> | undefined;
  /** The kernel reports a write that it has lost only once, so the next flush would succeed. */
  #failure: Error | undefined;

  constructor(file: FileHandle) {
    this.#file = file;
  }

  async read(position: number, into: Buffer): Promise<Buffer> {
    // The kernel reads ahead, and must not cache what a direct write is about to replace.
    this.#cached ??= Promise.allSettled(this.#writes);
    await this.#cached;
    return await readAll(this.#file, position, into);
  }

  async write(data: Buffer, spans: readonly Span[]): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const mayBeDirect = this.#cached === undefined && data.buffer instanceof SharedArrayBuffer;
    const isDirect = ({ length, position }: Span): boolean =>
      mayBeDirect && length >= leastDirect && length % blockBytes === 0 && position % blockBytes === 0;
    const writing = allSucceed([
      this.#writeCached(
        data,
        spans.filter((span) => !isDirect(span)),
      ),
      ...spans.filter(isDirect).map((span) => this.#writeDirect(data, span)),
    ]);
    this.#writes.add(writing);
    await writing.finally(() => this.#writes.delete(writing));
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
    await (await this.#direct)?.close();
    await this.#file.close();
  }

  async #writeCached(data: Buffer, spans: readonly Span[]): Promise<void> {
    await threads.write(this.#file, data, spans);
    // A small write costs the disk as much as one of a block.
    for (const { length } of spans) this.#unflushed += Math.max(length, blockBytes);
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
    this.#direct ??= openDirect(`/proc/self/fd/${this.#file.fd}`).catch(() => undefined);
    const direct = await this.#direct;
    try {
      if (direct !== undefined)
        return await writeAll(direct, span.position, data.subarray(span.at, span.at + span.length));
    } catch (error) {
      // The device wants another alignment.
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    }
    await this.#writeCached(data, [span]);
  }
}

const openDirect = async (path: string): Promise<FileHandle | undefined> =>
  directTypes.includes((await statfs(path)).type)
    ? await open(path, constants.O_WRONLY | constants.O_DIRECT)
    : undefined;
