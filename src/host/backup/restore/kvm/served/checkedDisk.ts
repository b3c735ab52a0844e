import { blockBytes, blockCount, isZero } from '../../../images/blocks.ts';
import { HashList } from '../../../targets/repository/images/hashList.ts';
import { DamagedDisk, mustMatch } from '../../../targets/repository/images/readChecked.ts';
import { despiteMerges, type Renewable } from '../../../targets/repository/images/renewable.ts';
import type { DiskReader, StoredDisk } from '../../../targets/repository/repository.ts';

/** A guest mostly reads on from where it was, and each answer of another machine takes time. */
const blocksInPiece = 4;
const pieceBytes = blocksInPiece * blockBytes;
/** 64 MiB. */
const keptPieces = 256;

/** A disk of a restore point that compares all data with what was backed up. Keeps what was read last. */
export class CheckedDisk {
  readonly size: number;
  readonly #disk: StoredDisk;
  readonly #from: Pick<DiskReader, 'read' | 'hashes'> & Renewable;
  readonly #onDamage: ((error: unknown) => void) | undefined;
  #list: Promise<HashList> | undefined;
  /** Least recently used first. */
  readonly #pieces = new Map<number, Promise<Buffer>>();

  /** With `onDamage`, data that differs is reported there and returned all the same. */
  constructor(
    from: Pick<DiskReader, 'read' | 'hashes'> & Renewable,
    disk: StoredDisk,
    onDamage?: (error: unknown) => void,
  ) {
    this.#onDamage = onDamage;
    this.#from = from;
    this.#disk = disk;
    this.size = disk.size;
  }

  /** Rejects with `storage` if this part is damaged. */
  async read(offset: number, length: number): Promise<Buffer> {
    const first = Math.floor(offset / pieceBytes);
    const count = Math.ceil((offset + length) / pieceBytes) - first;
    const pieces = await Promise.all(Array.from({ length: count }, (_, index) => this.#piece(first + index)));
    const start = offset - first * pieceBytes;
    return Buffer.concat(pieces).subarray(start, start + length);
  }

  #piece(number: number): Promise<Buffer> {
    const piece = this.#pieces.get(number) ?? this.#read(number);
    this.#pieces.delete(number);
    this.#pieces.set(number, piece);
    const [oldest] = this.#pieces.keys();
    if (this.#pieces.size > keptPieces && oldest !== undefined) this.#pieces.delete(oldest);
    // The storage may work again the next time.
    piece.catch(() => this.#pieces.delete(number));
    return piece;
  }

  async #read(number: number): Promise<Buffer> {
    const first = number * blocksInPiece;
    const offset = first * blockBytes;
    const length = Math.min(pieceBytes, this.size - offset);
    const expected = await (await this.#hashes()).at(first, blockCount(length));
    if (isZero(expected)) return Buffer.alloc(length);
    let data: Buffer = Buffer.alloc(0);
    try {
      await despiteMerges(this.#from, async () => {
        data = await this.#from.read(offset, length);
        mustMatch(this.#disk, first, data, expected);
      });
    } catch (error) {
      if (this.#onDamage === undefined || !(error instanceof DamagedDisk)) throw error;
      this.#onDamage(error);
    }
    return data;
  }

  /** Not read before the first block: the list of a large disk takes seconds, and QEMU is starting. */
  #hashes(): Promise<HashList> {
    if (this.#list === undefined) {
      this.#list = HashList.open(this.#from, this.#disk);
      this.#list.catch(() => {
        this.#list = undefined;
      });
    }
    return this.#list;
  }
}
