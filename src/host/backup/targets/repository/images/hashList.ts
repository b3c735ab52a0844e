import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { MinimeError } from '../../../../../contract/errors.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { blockCount, hashBytes, isZero } from '../../../images/blocks.ts';
import { readAll } from '../../../images/rawImage.ts';
import { sha256 } from '../points/manifest.ts';
import type { DiskReader, StoredDisk } from '../repository.ts';

/** Hashes read at once: 512 KiB, which cover 1 GiB of a disk. */
export const pageBlocks = 16_384;

/** Reads hashes from a list that may be too short. Missing ones are zeros. */
export const readHashes = (file: FileHandle, first: number, count: number): Promise<Buffer<ArrayBuffer>> =>
  readAll(file, first * hashBytes, Buffer.alloc(count * hashBytes));

export const pageCount = (blocks: number): number => Math.ceil(blocks / pageBlocks);
export const blocksIn = (page: number, blocks: number): number =>
  Math.min(pageBlocks, blocks - page * pageBlocks);
export const emptyPage = Buffer.alloc(pageBlocks * hashBytes);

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

/** A backup reads in order, a VM that runs from its restore point here and there. */
const keptPages = 64;

/**
 * The hash list of a disk. It may be too large for memory, so it is read twice: once to check its used pages,
 * and then page by page, each compared with what the first pass saw. So a storage server cannot get away with
 * returning two different lists.
 */
export class HashList {
  readonly #from: Pick<DiskReader, 'hashes'>;
  readonly #blocks: number;
  /** Checksums of the pages from the first pass. All others count as zeros, whatever the file has there. */
  readonly #seen = new Map<number, string>();
  /** Recently used pages: concurrent readers are close to each other. */
  readonly #pages = new Map<number, Promise<Buffer>>();

  #lastPage = -1;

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
    for (const page of usedPages({ size, hashes })) {
      const bytes = await list.#read(page);
      all.update(bytes);
      if (!isZero(bytes)) list.#seen.set(page, sha256(bytes));
    }
    if (all.digest('hex') !== (hashes.used ?? hashes).sha256) throw notWritten();
    return list;
  }

  /** Hashes of consecutive blocks, which must all be in one page. The caller must not change them. */
  async at(first: number, count: number): Promise<Buffer> {
    const page = Math.floor(first / pageBlocks);
    if (!this.#seen.has(page)) return emptyPage.subarray(0, count * hashBytes);
    let bytes = this.#pages.get(page);
    if (bytes === undefined) {
      bytes = this.#checked(page);
      this.#pages.set(page, bytes);
      const [oldest] = this.#pages.keys();
      if (this.#pages.size > keptPages && oldest !== undefined) this.#pages.delete(oldest);
      // Who reads in order does not come back.
      if (this.#lastPage === page - 1) this.#pages.delete(page - 2);
      this.#lastPage = page;
      // The storage may work again the next time.
      bytes.catch(() => this.#pages.delete(page));
    }
    const start = (first - page * pageBlocks) * hashBytes;
    return (await bytes).subarray(start, start + count * hashBytes);
  }

  async #checked(page: number): Promise<Buffer> {
    const bytes = await this.#read(page);
    if (sha256(bytes) !== this.#seen.get(page)) throw notWritten();
    return bytes;
  }

  #read(page: number): Promise<Buffer> {
    const first = page * pageBlocks;
    return this.#from.hashes(first, Math.min(pageBlocks, this.#blocks - first));
  }
}

const notWritten = (): Error =>
  new MinimeError({ kind: 'storage', message: 'its list of hashes is not the one that was written' });
