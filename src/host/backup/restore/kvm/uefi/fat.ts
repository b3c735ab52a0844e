import { limits } from '../../../../../contract/limits.ts';
import type { PatchedDisk } from '../../patches.ts';

/** A file or folder. `name`: its short name, such as `GRUBX64.EFI`. */
export interface FatEntry {
  name: string;
  isFolder: boolean;
  cluster: number;
  size: number;
}

const entryBytes = 32;
const [deleted, folderBit, labelBit, archiveBit] = [0xe5, 0x10, 0x08, 0x20];
/** FAT allows a folder no more entries. */
const mostFolderBytes = 65_536 * entryBytes;

function entryFor({ name, isFolder, cluster, size }: FatEntry): Buffer {
  const entry = Buffer.alloc(entryBytes);
  const [base = '', ending = ''] = name.startsWith('.') ? [name] : name.split('.');
  entry.write(base.padEnd(8) + ending.padEnd(3), 'latin1');
  entry[11] = isFolder ? folderBit : archiveBit;
  // 1 January 1980, the first day that FAT has.
  entry.writeUInt16LE(0x21, 24);
  entry.writeUInt16LE(cluster >>> 16, 20);
  entry.writeUInt16LE(cluster & 0xffff, 26);
  entry.writeUInt32LE(size, 28);
  return entry;
}

/** Just enough of FAT 12, 16 and 32 to copy a file with a short name. Throws a `RangeError` for whatever does not fit. */
export class Fat {
  readonly root: FatEntry;
  readonly #disk: PatchedDisk;
  readonly #bits: number;
  readonly #clusterBytes: number;
  readonly #lastCluster: number;
  /** Offsets in the disk. */
  readonly #tables: number[];
  readonly #fixedRoot: { start: number; length: number };
  readonly #data: number;
  readonly #freeCount: number | undefined;
  #nextFree = 2;

  /** `boot`: the first sector of the partition. */
  constructor(disk: PatchedDisk, { start, size }: { start: number; size: number }, boot: Buffer) {
    const sector = boot.readUInt16LE(11);
    const tableBytes = (boot.readUInt16LE(22) || boot.readUInt32LE(36)) * sector;
    const first = start + boot.readUInt16LE(14) * sector;
    const total = (boot.readUInt16LE(19) || boot.readUInt32LE(32)) * sector;
    this.#disk = disk;
    this.#clusterBytes = boot.readUInt8(13) * sector;
    this.#tables = Array.from({ length: boot.readUInt8(16) }, (_, index) => first + index * tableBytes);
    this.#fixedRoot = {
      start: first + this.#tables.length * tableBytes,
      length: boot.readUInt16LE(17) * entryBytes,
    };
    this.#data = this.#fixedRoot.start + Math.ceil(this.#fixedRoot.length / sector) * sector;
    this.#lastCluster = Math.floor((start + total - this.#data) / this.#clusterBytes) + 1;
    this.#bits = boot.readUInt16LE(22) === 0 ? 32 : this.#lastCluster > 4085 ? 16 : 12;
    const is32 = this.#bits === 32;
    this.#freeCount = is32 ? start + boot.readUInt16LE(48) * sector : undefined;
    this.root = { name: '', isFolder: true, cluster: is32 ? boot.readUInt32LE(44) : 0, size: 0 };
    const fits =
      total <= size && this.#lastCluster >= 2 && ((this.#lastCluster + 1) * this.#bits) / 8 <= tableBytes;
    if (![512, 1024, 2048, 4096].includes(sector) || ![1, 2].includes(this.#tables.length) || !fits)
      throw new RangeError('it has no FAT file system');
  }

  async list(folder: FatEntry | undefined): Promise<FatEntry[]> {
    const entries: FatEntry[] = [];
    for (const { bytes } of folder?.isFolder === true ? await this.#slots(folder) : []) {
      if (bytes[0] === 0) break;
      // The parts of long names are marked as labels.
      if (bytes[0] === deleted || bytes[0] === 0x2e || (bytes.readUInt8(11) & labelBit) !== 0) continue;
      const parts = [bytes.toString('latin1', 0, 8), bytes.toString('latin1', 8, 11)].map((part) =>
        part.trim(),
      );
      entries.push({
        name: parts.filter(Boolean).join('.').toUpperCase(),
        isFolder: (bytes.readUInt8(11) & folderBit) !== 0,
        cluster: bytes.readUInt16LE(26) + (this.#bits === 32 ? bytes.readUInt16LE(20) * 0x1_0000 : 0),
        size: bytes.readUInt32LE(28),
      });
    }
    return entries;
  }

  async copy(file: FatEntry, folder: FatEntry, name: string): Promise<void> {
    if (file.size > limits.bootLoader.value) throw new RangeError(`${file.name} is too large`);
    const from = await this.#chain(file.cluster, file.size);
    if (from.length * this.#clusterBytes < file.size) throw new RangeError(`${file.name} is incomplete`);
    const to: number[] = [];
    for (const cluster of from)
      to.push(
        await this.#append(to.at(-1), await this.#disk.read(this.#offsetOf(cluster), this.#clusterBytes)),
      );
    await this.#add(folder, { ...file, name, cluster: to[0] ?? 0 });
  }

  /** `parent`: not the root. */
  async makeFolder(parent: FatEntry, name: string): Promise<FatEntry> {
    const folder = { name, isFolder: true, cluster: await this.#append(undefined), size: 0 };
    await this.#add(folder, { ...folder, name: '.' });
    await this.#add(folder, { ...parent, name: '..' });
    await this.#add(parent, folder);
    return folder;
  }

  async #add(folder: FatEntry, entry: FatEntry): Promise<void> {
    const free = (await this.#slots(folder)).find(({ bytes }) => bytes[0] === 0 || bytes[0] === deleted);
    if (free !== undefined) await this.#disk.write(free.at, entryFor(entry));
    else await this.#append((await this.#chain(folder.cluster, mostFolderBytes)).at(-1), entryFor(entry));
  }

  async #slots({ cluster }: FatEntry): Promise<{ at: number; bytes: Buffer }[]> {
    const areas =
      cluster === 0
        ? [this.#fixedRoot]
        : (await this.#chain(cluster, mostFolderBytes)).map((one) => ({
            start: this.#offsetOf(one),
            length: this.#clusterBytes,
          }));
    const slots: { at: number; bytes: Buffer }[] = [];
    for (const { start, length } of areas) {
      const all = await this.#disk.read(start, length);
      for (let at = 0; at < length; at += entryBytes)
        slots.push({ at: start + at, bytes: all.subarray(at, at + entryBytes) });
    }
    return slots;
  }

  #offsetOf(cluster: number): number {
    return this.#data + (cluster - 2) * this.#clusterBytes;
  }

  /** Also the mark of a last cluster. */
  get #mask(): number {
    return 2 ** Math.min(this.#bits, 28) - 1;
  }

  async #chain(first: number, mostBytes: number): Promise<number[]> {
    const chain = new Set<number>();
    for (
      let at = first;
      at < this.#mask - 7 && chain.size * this.#clusterBytes < mostBytes;
      at = await this.#next(at)
    ) {
      if (at < 2 || at > this.#lastCluster || chain.has(at))
        throw new RangeError('its file system is damaged');
      chain.add(at);
    }
    return [...chain];
  }

  #placeOf(cluster: number): { at: number; shift: number } {
    return { at: Math.floor((cluster * this.#bits) / 8), shift: (cluster * this.#bits) % 8 };
  }

  async #next(cluster: number): Promise<number> {
    const { at, shift } = this.#placeOf(cluster);
    return ((await this.#disk.read((this.#tables[0] ?? 0) + at, 4)).readUInt32LE() >>> shift) & this.#mask;
  }

  async #link(cluster: number, next: number): Promise<void> {
    const { at, shift } = this.#placeOf(cluster);
    for (const table of this.#tables) {
      const bytes = await this.#disk.read(table + at, 4);
      bytes.writeInt32LE((bytes.readInt32LE() & ~(this.#mask << shift)) | (next << shift));
      await this.#disk.write(table + at, bytes);
    }
  }

  /** Takes a free cluster for `data`, and makes it the last of a chain. */
  async #append(last: number | undefined, data: Buffer = Buffer.alloc(0)): Promise<number> {
    // The end of a search that a damaged table could make endless.
    const end = Math.min(this.#lastCluster, 2 ** 22);
    while (this.#nextFree <= end && (await this.#next(this.#nextFree)) !== 0) this.#nextFree++;
    const cluster = this.#nextFree;
    if (cluster > end) throw new RangeError('it is full');
    await this.#link(cluster, this.#mask);
    if (last !== undefined) await this.#link(last, cluster);
    await this.#disk.write(this.#offsetOf(cluster), Buffer.concat([data], this.#clusterBytes));
    await this.#countTaken();
    return cluster;
  }

  async #countTaken(): Promise<void> {
    if (this.#freeCount === undefined) return;
    const info = await this.#disk.read(this.#freeCount, 512);
    if (info.toString('latin1', 0, 4) !== 'RRaA' || info.readInt32LE(488) <= 0) return;
    info.writeInt32LE(info.readInt32LE(488) - 1, 488);
    await this.#disk.write(this.#freeCount, info);
  }
}
