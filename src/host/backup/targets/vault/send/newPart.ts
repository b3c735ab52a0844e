import { createHash, randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Content } from '../../../../../vault/objectStore.ts';
import { split } from '../../../images/blocks.ts';
import { free, sweep } from '../../../images/deadBuffers.ts';
import { readAll, writeAll } from '../../../images/rawImage.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { chunkBytes, NewAgeFile, type Readers } from '../format/age.ts';
import { encodeIndex, type Frame, type IndexEntry, indexBytes, mostFrames } from '../format/frames.ts';
import { asSkippable, samplesOf } from '../format/prints.ts';
import type { Part } from '../format/seal.ts';

/** Parts up to this size are made in memory. Larger ones wait in a file, encrypted, since their digests must precede them. */
export const smallPartBytes = 4 * MiB;
const stepBytes = MiB;
/** The reader of a smaller part gets all of it with its index, so prints would save no download. */
const leastWithPrints = 3 * chunkBytes;

export interface PackedFrame extends Frame {
  prints: Buffer;
}

export interface PartOptions {
  readers: Readers;
  partBytes: number;
  /** Large parts are put together in this folder. Their files have no name, so a crash leaves none. */
  spool: string;
}

export interface FinishedPart {
  facts: Omit<Part, 'name' | 'version'>;
  content: Content;
}

/** A part that is being filled. */
export class NewPart {
  readonly #options: PartOptions;
  readonly #mostFrames: number;
  readonly #frames: IndexEntry[] = [];
  readonly #prints: Buffer[] = [];
  /** What is not encrypted yet. */
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #frameBytes = 0;
  #printBytes = 0;
  #spooled: Spooled | undefined;

  constructor(options: PartOptions) {
    this.#options = options;
    this.#mostFrames = Math.min(mostFrames, Math.ceil(options.partBytes / 16_384));
  }

  get isEmpty(): boolean {
    return this.#frames.length === 0;
  }

  hasRoomFor({ bytes, prints }: PackedFrame): boolean {
    const size = chunkBytes + this.#frameBytes + this.#printBytes + bytes.length + prints.length;
    return this.isEmpty || (this.#frames.length < this.#mostFrames && size <= this.#options.partBytes);
  }

  /** Frees the frame later. */
  async add({ start, end, bytes, prints }: PackedFrame): Promise<void> {
    this.#frames.push({ start, end, length: bytes.length });
    this.#prints.push(prints);
    this.#frameBytes += bytes.length;
    this.#printBytes += prints.length;
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    if (this.#options.partBytes > smallPartBytes && this.#pendingBytes > stepBytes)
      await this.#spool(false).catch(this.#explain);
  }

  /** `unit`: the bytes of a piece. The content can be read until `close`. */
  async finish(unit: number, hasPrints: boolean): Promise<FinishedPart> {
    const prints = Buffer.concat(this.#prints);
    const index = encodeIndex(this.#frames, this.#spooled && this.#mostFrames);
    const endsWithPrints = hasPrints && this.#frameBytes > leastWithPrints;
    if (endsWithPrints) this.#pending.push(asSkippable(prints));
    const made = await (this.#spooled === undefined
      ? this.#inMemory(index)
      : this.#inFile(index).catch(this.#explain));
    const facts = {
      bytes: made.bytes,
      sha256: made.sha256,
      head: sha256(made.head),
      start: Math.min(...this.#frames.map(({ start }) => start)),
      end: Math.max(...this.#frames.map(({ end }) => end)),
      ...samplesOf(prints, unit),
      printsAt: endsWithPrints ? index.length + this.#frameBytes : undefined,
    };
    return { facts, content: made.content };
  }

  async close(): Promise<void> {
    await this.#spooled?.file.close();
  }

  #takePending(...before: Buffer[]): Buffer {
    const all = Buffer.concat([...before, ...this.#pending]);
    for (const bytes of this.#pending.splice(0)) free(bytes);
    this.#pendingBytes = 0;
    return all;
  }

  async #inMemory(index: Buffer): Promise<Made> {
    const age = await NewAgeFile.create(this.#options.readers);
    const plain = this.#takePending(index);
    const stored = age.chunks(plain, 0, true);
    free(plain);
    // A limit of the rate is applied to each piece.
    const pieces = [...split([{ start: 0, end: stored.length }], chunkBytes)];
    return {
      head: age.head,
      bytes: age.head.length + stored.length,
      sha256: createHash('sha256').update(age.head).update(stored).digest('hex'),
      content: [age.head, ...pieces.map(({ start, end }) => stored.subarray(start, end))],
    };
  }

  /** Resolves with the end of what it has written. At least one byte stays, since the last chunk is marked as such. */
  async #spool(isLast: boolean): Promise<number> {
    const all = this.#takePending();
    const skipped = this.#spooled === undefined ? chunkBytes - indexBytes(this.#mostFrames) : 0;
    this.#spooled ??= {
      age: await NewAgeFile.create(this.#options.readers),
      first: Buffer.from(all.subarray(0, skipped)),
      chunks: 1,
      file: await this.#newFile(),
    };
    const { file, age, chunks } = this.#spooled;
    const end = isLast ? all.length : all.length - 1 - ((all.length - skipped - 1) % chunkBytes);
    const stored = age.chunks(all.subarray(skipped, end), chunks, isLast);
    this.#spooled.chunks += (end - skipped) / chunkBytes;
    this.#pending = [Buffer.from(all.subarray(end))];
    this.#pendingBytes = all.length - end;
    free(all);
    await writeAll(file, age.startOf(chunks), stored);
    const written = age.startOf(chunks) + stored.length;
    free(stored);
    return written;
  }

  async #inFile(index: Buffer): Promise<Made> {
    const bytes = await this.#spool(true);
    const { file, age, first } = this.#spooled as Spooled;
    await writeAll(file, 0, Buffer.concat([age.head, age.chunks(Buffer.concat([index, first]), 0, false)]));
    const [md5, sha, buffer] = [createHash('md5'), createHash('sha256'), Buffer.allocUnsafeSlow(stepBytes)];
    for (const { start, end } of split([{ start: 0, end: bytes }], stepBytes)) {
      const read = await readAll(file, start, buffer.subarray(0, end - start));
      md5.update(read);
      sha.update(read);
    }
    free(buffer);
    const digests = { md5: md5.digest(), sha256: sha.digest() };
    // A larger piece would outlive the sweeps while it is sent, and such buffers pile up.
    const pieces = async function* (): AsyncGenerator<Buffer> {
      for (const { start, end } of split([{ start: 0, end: bytes }], 2 * chunkBytes)) {
        yield await readAll(file, start, Buffer.allocUnsafeSlow(end - start));
        sweep(end - start);
      }
    };
    const content = { bytes, digests, [Symbol.asyncIterator]: pieces };
    return { head: age.head, bytes, sha256: digests.sha256.toString('hex'), content };
  }

  async #newFile(): Promise<FileHandle> {
    await mkdir(this.#options.spool, { recursive: true, mode: 0o700 });
    const path = join(this.#options.spool, `.part-${randomUUID()}`);
    const file = await open(path, 'wx+', 0o600);
    await rm(path);
    return file;
  }

  /** It must pass neither for a full vault nor for a damaged restore point. */
  readonly #explain = (error: unknown): never => {
    throw new MinimeError({
      kind: 'tool-failed',
      message: `This host cannot prepare the upload in ${this.#options.spool}.`,
      cause: toErrorInfo(error).cause ?? toErrorInfo(error).message,
      remedy: 'Make room on that disk. The next copy goes on where this one has ended.',
    });
  };
}

interface Made {
  head: Buffer;
  bytes: number;
  sha256: string;
  content: Content;
}

interface Spooled {
  file: FileHandle;
  age: NewAgeFile;
  /** What follows the index in the first chunk, which is encrypted last. */
  first: Buffer;
  /** The number of the next chunk. */
  chunks: number;
}
