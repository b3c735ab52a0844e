import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { MinimeError } from '../../../../../contract/errors.ts';
import { oneAtATime } from '../../../../../util/queue.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { blockCount, differentBytes, hashBytes, isZero } from '../../../images/blocks.ts';
import { copyResized } from '../../../images/makeImage.ts';
import { RawImage, writeAll } from '../../../images/rawImage.ts';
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

const pageCount = (blocks: number): number => Math.ceil(blocks / pageBlocks);
const blocksIn = (page: number, blocks: number): number => Math.min(pageBlocks, blocks - page * pageBlocks);
const emptyPage = Buffer.alloc(pageBlocks * hashBytes);

/** The pages of a list that may hold anything but zeros: all of them, unless its manifest tells. */
export function usedPages({
  size,
  hashes: { used },
}: {
  size: number;
  hashes: Pick<StoredDisk['hashes'], 'used'>;
}): number[] {
  const bits = used && Buffer.from(used.pages, 'base64');
  const all = Array.from({ length: pageCount(blockCount(size)) }, (_, page) => page);
  return all.filter((page) => bits === undefined || ((bits[page >> 3] ?? 0) & (1 << (page & 7))) !== 0);
}

/** Throws `storage` unless the used pages of a list are those that were written. */
export async function mustBeWhole(disk: StoredDisk): Promise<void> {
  const { path, sha256: whole, used } = disk.hashes;
  const file = await openRegular(path, 'r');
  try {
    const hash = createHash('sha256');
    for (const page of usedPages(disk))
      hash.update(await readHashes(file, page * pageBlocks, blocksIn(page, blockCount(disk.size))));
    if (hash.digest('hex') !== (used?.sha256 ?? whole))
      throw new MinimeError({ kind: 'storage', message: `${path} is damaged` });
  } finally {
    await file.close();
  }
}

/**
 * The hash list of a disk that is being made. A backup looks up and changes thousands of hashes, most of them close
 * to each other. So one page stays in memory, and is written when another one is needed.
 */
export class HashFile {
  readonly #file: FileHandle;
  readonly #blocks: number;
  /** All other pages count as zeros, and are never read. */
  readonly #used: Set<number>;
  #page: { number: number; hashes: Buffer; isChanged: boolean } | undefined;
  /** Each call may have to exchange the page. */
  readonly #inTurn = oneAtATime();
  /** Bytes written to the file. */
  written = 0;

  private constructor(file: FileHandle, blocks: number, used: readonly number[]) {
    this.#file = file;
    this.#blocks = blocks;
    this.#used = new Set(used);
  }

  /** Begins a list with the hashes of `before`, or with zeros. `clones`: files can share blocks there. */
  static async create(
    path: string,
    blocks: number,
    before: StoredDisk | undefined,
    clones: boolean,
  ): Promise<HashFile> {
    const used = before === undefined ? [] : usedPages(before).filter((page) => page < pageCount(blocks));
    if (before !== undefined && clones) {
      await copyResized(before.hashes.path, path, blocks * hashBytes);
      return new HashFile(await openRegular(path, 'r+'), blocks, used);
    }
    // An ordinary copy would fill the holes.
    await (await RawImage.create(path, blocks * hashBytes)).close();
    const list = new HashFile(await openRegular(path, 'r+'), blocks, []);
    if (before === undefined) return list;
    const from = await openRegular(before.hashes.path, 'r');
    try {
      for (const page of used)
        await list.write(
          page * pageBlocks,
          await readHashes(from, page * pageBlocks, blocksIn(page, blocks)),
        );
      return list;
    } catch (error) {
      await list.close();
      throw error;
    } finally {
      await from.close();
    }
  }

  /** Returns a copy. */
  read(first: number, count: number): Promise<Buffer> {
    return this.#inTurn(async () => {
      const hashes = Buffer.alloc(count * hashBytes);
      for (const { from, to } of pagesOf(first, count)) {
        if (this.#used.has(Math.floor(from / pageBlocks)))
          (await this.#part(from, to)).copy(hashes, (from - first) * hashBytes);
      }
      return hashes;
    });
  }

  write(first: number, hashes: Buffer): Promise<void> {
    return this.#inTurn(async () => {
      for (const { from, to } of pagesOf(first, hashes.length / hashBytes))
        hashes.copy(
          await this.#part(from, to, true),
          0,
          (from - first) * hashBytes,
          (to - first) * hashBytes,
        );
    });
  }

  /** Resolves with the checksums of the list, once all hashes are on stable storage. */
  finish(): Promise<Omit<StoredDisk['hashes'], 'path'>> {
    return this.#inTurn(async () => {
      await this.#writePage();
      const [all, used] = [createHash('sha256'), createHash('sha256')];
      const bits = Buffer.alloc(Math.ceil(pageCount(this.#blocks) / 8));
      const sum = async (): Promise<void> => {
        for (let page = 0; page < pageCount(this.#blocks); page++) {
          const count = blocksIn(page, this.#blocks);
          const hashes = this.#used.has(page)
            ? await readHashes(this.#file, page * pageBlocks, count)
            : undefined;
          all.update(hashes ?? emptyPage.subarray(0, count * hashBytes));
          if (hashes === undefined || isZero(hashes)) continue;
          used.update(hashes);
          bits[page >> 3] = (bits[page >> 3] ?? 0) | (1 << (page & 7));
        }
      };
      await Promise.all([this.#file.sync(), sum()]);
      return {
        sha256: all.digest('hex'),
        used: { pages: bits.toString('base64'), sha256: used.digest('hex') },
      };
    });
  }

  /** Without `finish`, hashes may be lost. */
  close(): Promise<void> {
    return this.#file.close();
  }

  /** The hashes of these blocks, which are in one page, in memory. */
  async #part(from: number, to: number, willChange = false): Promise<Buffer> {
    const number = Math.floor(from / pageBlocks);
    const [first, count] = [number * pageBlocks, blocksIn(number, this.#blocks)];
    if (this.#page?.number !== number) {
      await this.#writePage();
      const hashes = this.#used.has(number)
        ? await readHashes(this.#file, first, count)
        : Buffer.alloc(count * hashBytes);
      this.#page = { number, hashes, isChanged: false };
      this.#used.add(number);
    }
    this.#page.isChanged ||= willChange;
    return this.#page.hashes.subarray((from - first) * hashBytes, (to - first) * hashBytes);
  }

  /** Writes only what differs: the file has holes, and may share its blocks with the list of an earlier point. */
  async #writePage(): Promise<void> {
    if (this.#page?.isChanged !== true) return;
    const { number, hashes } = this.#page;
    const there = await readHashes(this.#file, number * pageBlocks, hashes.length / hashBytes);
    for (const { start, end } of differentBytes(there, hashes)) {
      await writeAll(this.#file, number * pageBlocks * hashBytes + start, hashes.subarray(start, end));
      this.written += end - start;
    }
    this.#page.isChanged = false;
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
  /** Checksums of the pages from the first pass. Empty for a page of zeros. */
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
      list.#seen.push(isZero(bytes) ? '' : sha256(bytes));
    }
    if (all.digest('hex') !== hashes.sha256) throw notWritten();
    return list;
  }

  /** Hashes of consecutive blocks, which must all be in one page. The caller must not change them. */
  async at(first: number, count: number): Promise<Buffer> {
    const page = Math.floor(first / pageBlocks);
    if (this.#seen[page] === '') return emptyPage.subarray(0, count * hashBytes);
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

const notWritten = (): Error =>
  new MinimeError({ kind: 'storage', message: 'its list of hashes is not the one that was written' });
