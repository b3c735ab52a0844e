import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { oneAtATime } from '../../../../../util/queue.ts';
import { blockCount, differentBytes, hashBytes } from '../../../images/blocks.ts';
import { writeAll } from '../../../images/rawImage.ts';
import { sha256 } from '../points/manifest.ts';
import type { DiskReader, StoredDisk } from '../repository.ts';

/** Hashes read at once: 512 KiB, which cover 1 GiB of a disk. */
export const pageBlocks = 16_384;

/** Reads hashes from a list that may be too short. Missing ones are zeros. */
export async function readHashes(
  file: FileHandle,
  first: number,
  count: number,
): Promise<Buffer<ArrayBuffer>> {
  const hashes = Buffer.alloc(count * hashBytes);
  for (let done = 0; done < hashes.length; ) {
    const at = first * hashBytes + done;
    const { bytesRead } = await file.read(hashes, done, hashes.length - done, at);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return hashes;
}

/**
 * The hash list of a disk that is being made. A backup looks up and changes thousands of hashes, most of them close
 * to each other. So one page stays in memory, and is written when another one is needed.
 */
export class HashFile {
  readonly #file: FileHandle;
  readonly #blocks: number;
  /** `written`: what the file holds. */
  #page: { first: number; hashes: Buffer; written: Buffer } | undefined;
  /** Each call may have to exchange the page. */
  readonly #inTurn = oneAtATime();

  /** `blocks`: how many the disk has. */
  constructor(file: FileHandle, blocks: number) {
    this.#file = file;
    this.#blocks = blocks;
  }

  /** Returns a copy. */
  read(first: number, count: number): Promise<Buffer> {
    return this.#inTurn(async () => {
      const parts: Buffer[] = [];
      for (const { from, to } of pagesOf(first, count)) parts.push(Buffer.from(await this.#part(from, to)));
      return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
    });
  }

  write(first: number, hashes: Buffer): Promise<void> {
    return this.#inTurn(async () => {
      for (const { from, to } of pagesOf(first, hashes.length / hashBytes))
        hashes.copy(await this.#part(from, to), 0, (from - first) * hashBytes, (to - first) * hashBytes);
    });
  }

  /** Resolves when all hashes are on stable storage. */
  flush(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#writePage();
      await this.#file.sync();
    });
  }

  /** Hashes that are not flushed are lost. */
  close(): Promise<void> {
    return this.#file.close();
  }

  /** The hashes of these blocks, which are in one page, in memory. */
  async #part(from: number, to: number): Promise<Buffer> {
    const first = from - (from % pageBlocks);
    if (this.#page?.first !== first) {
      await this.#writePage();
      const written = await readHashes(this.#file, first, Math.min(pageBlocks, this.#blocks - first));
      this.#page = { first, hashes: Buffer.from(written), written };
    }
    return this.#page.hashes.subarray((from - first) * hashBytes, (to - first) * hashBytes);
  }

  /** Writes only what has changed: the file may share its blocks with the list of an earlier point. */
  async #writePage(): Promise<void> {
    if (this.#page === undefined) return;
    const { first, hashes, written } = this.#page;
    for (const { start, end } of differentBytes(written, hashes))
      await writeAll(this.#file, first * hashBytes + start, hashes.subarray(start, end));
    hashes.copy(written);
  }
}

/** Divides consecutive blocks into those of each page. `to` is not included. */
function pagesOf(first: number, count: number): { from: number; to: number }[] {
  const parts: { from: number; to: number }[] = [];
  for (let from = first; from < first + count; ) {
    const to = Math.min(first + count, from - (from % pageBlocks) + pageBlocks);
    parts.push({ from, to });
    from = to;
  }
  return parts;
}

/** A backup reads in order, a VM that runs from its restore point here and there. */
const keptPages = 64;

/**
 * The hash list of a disk. It may be too large for memory, so it is read twice: once to check the whole list,
 * and then page by page, each compared with what the first pass saw. So a storage server cannot get away with
 * returning two different lists.
 */
export class HashList {
  readonly #from: Pick<DiskReader, 'hashes'>;
  readonly #blocks: number;
  /** Checksums of the pages from the first pass. */
  readonly #seen: string[] = [];
  /** Recently used pages: concurrent readers are close to each other. */
  readonly #pages = new Map<number, Promise<Buffer>>();

  private constructor(from: Pick<DiskReader, 'hashes'>, blocks: number) {
    this.#from = from;
    this.#blocks = blocks;
  }

  /** Throws if the list is not the one that was written. */
  static async open(
    from: Pick<DiskReader, 'hashes'>,
    { size, hashes }: Pick<StoredDisk, 'size' | 'hashes'>,
  ): Promise<HashList> {
    const list = new HashList(from, blockCount(size));
    const all = createHash('sha256');
    for (let page = 0; page * pageBlocks < list.#blocks; page++) {
      const bytes = await list.#read(page);
      all.update(bytes);
      list.#seen.push(sha256(bytes));
    }
    if (all.digest('hex') !== hashes.sha256) throw notWritten();
    return list;
  }

  /** Hashes of consecutive blocks, which must all be in one page. */
  async at(first: number, count: number): Promise<Buffer> {
    const page = Math.floor(first / pageBlocks);
    let bytes = this.#pages.get(page);
    if (bytes === undefined) {
      bytes = this.#checked(page);
      this.#pages.set(page, bytes);
      const [oldest] = this.#pages.keys();
      if (this.#pages.size > keptPages && oldest !== undefined) this.#pages.delete(oldest);
      // The storage may work again the next time.
      bytes.catch(() => this.#pages.delete(page));
    }
    const start = (first - page * pageBlocks) * hashBytes;
    return (await bytes).subarray(start, start + count * hashBytes);
  }

  async #checked(page: number): Promise<Buffer> {
    const bytes = await this.#read(page);
    if (sha256(bytes) !== this.#seen[page]) throw notWritten();
    return bytes;
  }

  #read(page: number): Promise<Buffer> {
    const first = page * pageBlocks;
    return this.#from.hashes(first, Math.min(pageBlocks, this.#blocks - first));
  }
}

const notWritten = (): Error => new Error('its list of hashes is not the one that was written');
