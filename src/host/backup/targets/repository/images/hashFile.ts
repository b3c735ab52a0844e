import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { oneAtATime } from '../../../../../util/queue.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { differentBytes, hashBytes, isZero } from '../../../images/blocks.ts';
import type { HashKind } from '../../../images/hashes/hashKind.ts';
import { isChanged, type Job } from '../../../images/jobs/job.ts';
import { copyResized } from '../../../images/makeImage.ts';
import { RawImage, writeAll } from '../../../images/rawImage.ts';
import { type ListSums, listId } from '../points/manifest.ts';
import type { StoredDisk } from '../repository.ts';
import { blocksIn, emptyPage, pageBlocks, pageCount, readHashes, usedPages } from './hashList.ts';

/** More than there are jobs in progress, each of which may be in another page. */
const keptPages = 8;

interface Page {
  hashes: Buffer;
  isChanged: boolean;
}

/** The hash list of a disk that is being made. Some pages stay in memory, and are written when others are needed. */
export class HashFile {
  readonly #file: FileHandle;
  readonly #blocks: number;
  /** All other pages count as zeros, and are never read. */
  readonly #used: Set<number>;
  readonly #pages = new Map<number, Page>();
  /** Each call may have to exchange a page. */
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
    if (before !== undefined && clones) await copyResized(before.hashes.path, path, blocks * hashBytes);
    else await (await RawImage.create(path, blocks * hashBytes)).close();
    const list = new HashFile(await openRegular(path, 'r+'), blocks, used);
    try {
      if (before !== undefined && !clones) await list.#copy(before.hashes.path);
      return list;
    } catch (error) {
      await list.close();
      throw error;
    }
  }

  /** The hashes of consecutive blocks. */
  read(first: number, count: number): Promise<Buffer> {
    return this.#inTurn(async () => {
      const hashes = Buffer.alloc(count * hashBytes);
      for (let block = first; block < first + count; block += pageBlocks - (block % pageBlocks)) {
        const number = Math.floor(block / pageBlocks);
        if (!this.#used.has(number)) continue;
        const page = this.#pages.get(number) ?? (await this.#load(number));
        page.hashes.copy(hashes, (block - first) * hashBytes, (block % pageBlocks) * hashBytes);
      }
      return hashes;
    });
  }

  /** The hashes of these blocks. */
  of(blocks: readonly number[]): Promise<Buffer> {
    return this.#inTurn(async () => {
      const hashes = Buffer.alloc(blocks.length * hashBytes);
      for (let index = 0; index < blocks.length; index++) {
        const { number, at } = placeOf(blocks[index] ?? 0);
        if (!this.#used.has(number)) continue;
        const page = this.#pages.get(number) ?? (await this.#load(number));
        page.hashes.copy(hashes, index * hashBytes, at, at + hashBytes);
      }
      return hashes;
    });
  }

  /** Takes the hashes of the changed blocks. */
  write({ blocks, marks, hashes }: Pick<Job, 'blocks' | 'marks' | 'hashes'>): Promise<void> {
    return this.#inTurn(async () => {
      for (let index = 0; index < blocks.length; index++) {
        if (!isChanged(marks[index] ?? 0)) continue;
        const { number, at } = placeOf(blocks[index] ?? 0);
        const page = this.#pages.get(number) ?? (await this.#load(number));
        hashes.copy(page.hashes, at, index * hashBytes, (index + 1) * hashBytes);
        page.isChanged = true;
      }
    });
  }

  /** Resolves with the checksums of the list, once all hashes are on stable storage. `kind`: only for format 2. */
  finish(kind?: HashKind): Promise<ListSums> {
    return this.#inTurn(async () => {
      for (const number of [...this.#pages.keys()]) await this.#putAway(number);
      return (await Promise.all([this.#sums(kind), this.#file.sync()]))[0];
    });
  }

  /** Without `finish`, hashes may be lost. */
  close(): Promise<void> {
    return this.#file.close();
  }

  /** An ordinary copy would fill the holes. */
  async #copy(path: string): Promise<void> {
    const from = await openRegular(path, 'r');
    try {
      for (const number of this.#used) await this.#writePage(number, await this.#readPage(number, from));
    } finally {
      await from.close();
    }
  }

  async #sums(kind: HashKind | undefined): Promise<ListSums> {
    const [all, used] = [kind === undefined ? createHash('sha256') : undefined, createHash('sha256')];
    const bits = Buffer.alloc(Math.ceil(pageCount(this.#blocks) / 8));
    for (let page = 0; page < pageCount(this.#blocks); page++) {
      // The empty pages of 2 TiB take a second, in which the snapshot is to end.
      if (all !== undefined && page % 8 === 7) await nextTurn();
      const hashes = this.#used.has(page) ? await this.#readPage(page) : undefined;
      all?.update(hashes ?? emptyPage.subarray(0, blocksIn(page, this.#blocks) * hashBytes));
      if (hashes === undefined || isZero(hashes)) continue;
      used.update(hashes);
      bits[page >> 3] = (bits[page >> 3] ?? 0) | (1 << (page & 7));
    }
    const sums = { used: { pages: bits.toString('base64'), sha256: used.digest('hex') } };
    return all === undefined
      ? { kind, sha256: listId({ kind, ...sums }), ...sums }
      : { sha256: all.digest('hex'), ...sums };
  }

  async #load(number: number): Promise<Page> {
    const [oldest = 0] = this.#pages.keys();
    if (this.#pages.size === keptPages) await this.#putAway(oldest);
    const hashes = this.#used.has(number)
      ? await this.#readPage(number)
      : Buffer.alloc(blocksIn(number, this.#blocks) * hashBytes);
    const page = { hashes, isChanged: false };
    this.#pages.set(number, page);
    this.#used.add(number);
    return page;
  }

  async #putAway(number: number): Promise<void> {
    const page = this.#pages.get(number);
    if (page?.isChanged === true) await this.#writePage(number, page.hashes);
    this.#pages.delete(number);
  }

  #readPage(number: number, file = this.#file): Promise<Buffer> {
    return readHashes(file, number * pageBlocks, blocksIn(number, this.#blocks));
  }

  /** Writes only what differs: the file has holes, and may share its blocks with the list of an earlier point. */
  async #writePage(number: number, hashes: Buffer): Promise<void> {
    for (const { start, end } of differentBytes(await this.#readPage(number), hashes)) {
      await writeAll(this.#file, number * pageBlocks * hashBytes + start, hashes.subarray(start, end));
      this.written += end - start;
    }
  }
}

const placeOf = (block: number): { number: number; at: number } => ({
  number: Math.floor(block / pageBlocks),
  at: (block % pageBlocks) * hashBytes,
});
