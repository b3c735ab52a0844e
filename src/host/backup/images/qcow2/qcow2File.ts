import type { FileHandle } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { readAll } from '../rawImage.ts';
import { type Entry, entriesInTable, entryBytes, isValid, readEntry } from './entries.ts';
import { clusterBytes, decodeHeader, type Header, placeIn } from './layout.ts';

/** The tables of an image or one of its frames make no sense. */
export class BadImage extends MinimeError {
  constructor(path: string, why: string) {
    super({ kind: 'storage', message: `The image ${path} is damaged: ${why}.` });
  }
}

/** Tables are read in pages of 4 KiB, which cover 16 MiB of the disk. */
export const entriesInPage = 256;
const keptPages = 64;

/** One open image of a chain, and its tables as they were when they were first read. */
export class Qcow2File {
  readonly path: string;
  readonly file: FileHandle;
  readonly header: Header;
  /** The first-level table. */
  readonly first: Buffer;
  readonly #pages = new Map<number, Promise<Buffer>>();

  private constructor(path: string, file: FileHandle, header: Header, first: Buffer) {
    this.path = path;
    this.file = file;
    this.header = header;
    this.first = first;
  }

  /** Undefined unless it is an image as Minime writes them (`decodeHeader`). The caller closes the file. */
  static async from(path: string, file: FileHandle): Promise<Qcow2File | undefined> {
    const header = decodeHeader(await readAll(file, 0, Buffer.alloc(4096)));
    if (header === undefined) return undefined;
    const first = await readAll(file, header.first.place, Buffer.alloc(8 * header.first.count));
    return new Qcow2File(path, file, header, first);
  }

  /** Where a second-level table begins. 0 if the image has nothing in that part of the disk. */
  placeOfTable(number: number): number {
    const place = 8 * number < this.first.length ? placeIn(this.first, 8 * number) : 0;
    if (place % clusterBytes !== 0) throw new BadImage(this.path, 'it names a table in an impossible place');
    return place;
  }

  /** The entries of the blocks from `number * entriesInPage` on. Undefined if it has none there. */
  page(number: number): Promise<Buffer> | undefined {
    const firstBlock = number * entriesInPage;
    const place = this.placeOfTable(Math.floor(firstBlock / entriesInTable));
    if (place === 0) return undefined;
    const position = place + (firstBlock % entriesInTable) * entryBytes;
    const page =
      this.#pages.get(number) ?? readAll(this.file, position, Buffer.alloc(entriesInPage * entryBytes));
    this.#pages.delete(number);
    this.#pages.set(number, page);
    const [oldest = 0] = this.#pages.keys();
    if (this.#pages.size > keptPages) this.#pages.delete(oldest);
    // The storage may work again the next time.
    page.catch(() => this.#pages.delete(number));
    return page;
  }

  /** `entries`: the page or the table that has this block. */
  entryIn(entries: Buffer, block: number): Entry {
    const entry = readEntry(entries, (block * entryBytes) % entries.length);
    if (isValid(entry) && (entry.frameBytes === 0 || this.header.hasFrames)) return entry;
    throw new BadImage(this.path, `its entry for the 64 KiB from byte ${block * clusterBytes} on is invalid`);
  }
}
