import type { FileHandle } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { blockBytes } from '../blocks.ts';
import type { HashKind } from '../hashes/hashKind.ts';
import { writeAll } from '../rawImage.ts';
import { jobBlocks, type Known, type Scanned, type Span } from './job.ts';
import { scan } from './scan.ts';
import type { Answer, ThreadRequest } from './thread.ts';
import { Thread } from './workerThread.ts';

/** The text of `thread.ts`. Only the host program has it: embedded hosts run the same code without threads. */
declare const VMCL_THREAD: string | undefined;
declare const WebAssembly: {
  Memory: new (pages: { initial: number; maximum: number; shared: true }) => { buffer: SharedArrayBuffer };
};

/** For how many blocks a first, second and third thread pay: each takes as long to start as 1,000 blocks to hash. */
const startsAt = [512, 6000, 32_768] as const;

/** The main thread needs a core too. */
const mostThreads = (): number => Math.max(1, availableParallelism() - 1);

/** Hashes and writes jobs beside the main thread, which stays free to guard the guest. Small work starts no thread. */
export class Threads {
  readonly #code: string | undefined;
  readonly #running = new Set<Thread<ThreadRequest, Answer>>();
  readonly #buffers: Buffer[] = [];
  #started = 0;
  #blocks = 0;

  constructor(code: string | undefined) {
    this.#code = code;
  }

  /** Announces this many more blocks. */
  expect(blocks: number): void {
    this.#blocks += blocks;
    this.#startFor(this.#blocks);
  }

  /** Many small tasks of one process do not add up to a large one. */
  endTask(): void {
    this.#blocks = 0;
  }

  /** Starts the first thread now if about so many blocks are likely to come. */
  prepare(blocks: number): void {
    this.#startFor(Math.min(blocks, startsAt[0]));
  }

  #startFor(blocks: number): void {
    const code = this.#code;
    while (code !== undefined && blocks >= (startsAt[this.#started] ?? Number.POSITIVE_INFINITY)) {
      // Under a limit of virtual memory, a thread that finds no room would abort the process.
      if (this.#started++ >= mostThreads() || alignedMemory() === undefined) continue;
      try {
        const thread: Thread<ThreadRequest, Answer> = new Thread(code, () => this.#running.delete(thread));
        this.#running.add(thread);
      } catch (error) {
        // The host is at its limit of tasks. The main thread does the work then.
        if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_INIT_FAILED') throw error;
      }
    }
  }

  /** Lends a buffer for the `data` of a job. */
  async withBuffer<T>(length: number, work: (data: Buffer) => Promise<T>): Promise<T> {
    if (this.#code === undefined) return await work(Buffer.allocUnsafeSlow(length));
    const buffer =
      this.#buffers.pop() ?? Buffer.from(alignedMemory() ?? new SharedArrayBuffer(jobBlocks * blockBytes));
    const result = await work(buffer.subarray(0, length));
    // Not after an error: a read that was given up may still fill it.
    this.#buffers.push(buffer);
    return result;
  }

  async scan(data: Buffer, known: Known | undefined, kind?: HashKind): Promise<Scanned> {
    const { scanned } = (await this.#leastBusy()?.ask({ data, known, kind })) ?? {};
    if (scanned === undefined) return scan(data, known, kind);
    return {
      ...scanned,
      hashes: Buffer.from(scanned.hashes.buffer),
      entries: Buffer.from(scanned.entries.buffer),
    };
  }

  /** The caller keeps the file open until this has ended: a thread knows only its number. */
  async write(file: FileHandle, data: Buffer, spans: readonly Span[]): Promise<void> {
    const thread = spans.length > 2 ? this.#leastBusy() : undefined;
    if (thread !== undefined) await thread.ask({ fd: file.fd, data, spans });
    else
      for (const { at, length, position } of spans)
        await writeAll(file, position, data.subarray(at, at + length));
  }

  #leastBusy(): Thread<ThreadRequest, Answer> | undefined {
    const ready = [...this.#running].filter(({ isReady }) => isReady);
    return ready.sort((one, other) => one.waiting.length - other.waiting.length)[0];
  }
}

/** That of WebAssembly begins at a page, as O_DIRECT needs. Its own pages have the size of a block. It reserves gigabytes of addresses. */
function alignedMemory(): SharedArrayBuffer | undefined {
  try {
    return new WebAssembly.Memory({ initial: jobBlocks, maximum: jobBlocks, shared: true }).buffer;
  } catch {
    return undefined;
  }
}

export const threads = new Threads(typeof VMCL_THREAD === 'string' ? VMCL_THREAD : undefined);
