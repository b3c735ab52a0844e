import { toErrorInfo } from '../../../../contract/errors.ts';
import { oneAtATime } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { type ChangingDisk, type VmwareHost } from '../../../ports/vmware.ts';
import { blockBytes, type Extent } from '../../images/blocks.ts';
import { type Image } from '../../images/image.ts';
import { BlockSet } from './blockSet.ts';

const zoneBytes = 256 * MiB;
const mapFileOf = (file: string): string => `${file}.used`;
/** The characters in the map, for a zone that was never written and for a zone that may hold data. */
const unusedZone = '0';
const usedZone = '1';

/**
 * The image of a replica on an ESXi host: a flat disk, which `DatastoreStore` creates and opens.
 *
 * ESXi does not report the holes of a disk, so the first comparison would have to read them all. To avoid
 * that, the disk is divided into zones, and a map in a file beside the disk has one character for each zone.
 * A zone is marked as used just before the first write to it. Reading an unused zone needs no call to ESXi.
 */
export class FlatImage implements Image {
  readonly size: number;
  readonly #vmware: VmwareHost;
  readonly #file: string;
  /** Is called before each write, with the number of bytes. If it rejects, nothing is written. */
  readonly #beforeWrite: (bytes: number) => Promise<void>;
  /** The map of zones as it was when the image was opened, and as it is now. */
  readonly #map: { atOpening: string; now: string };
  /** The blocks that were written since the image was opened. */
  readonly #written = new BlockSet();
  /** Runs the changes of the map one after the other, because each rewrites the whole file. */
  readonly #inTurn = oneAtATime();
  /** The open disk. Undefined after `flush` or `close`, until the next read or write opens it again. */
  #disk: Promise<ChangingDisk> | undefined;

  private constructor(
    vmware: VmwareHost,
    file: string,
    { disk, map }: { disk: ChangingDisk; map: string },
    beforeWrite: (bytes: number) => Promise<void>,
  ) {
    this.size = disk.size;
    this.#vmware = vmware;
    this.#file = file;
    this.#beforeWrite = beforeWrite;
    this.#map = { atOpening: map, now: map };
    this.#disk = Promise.resolve(disk);
  }

  static async create(vmware: VmwareHost, file: string, size: number): Promise<void> {
    await (await vmware.createDisk(file, size)).close();
    await vmware.writeFile(mapFileOf(file), Buffer.alloc(Math.ceil(size / zoneBytes), unusedZone));
  }

  static async open(
    vmware: VmwareHost,
    file: string,
    beforeWrite: (bytes: number) => Promise<void>,
  ): Promise<FlatImage> {
    // A missing map only costs time: every zone then counts as written, and is read.
    const map = await vmware
      .readFile(mapFileOf(file), MiB)
      .catch((error: unknown) =>
        toErrorInfo(error).kind === 'not-found' ? '' : Promise.reject(error as Error),
      );
    return new FlatImage(
      vmware,
      file,
      { disk: await vmware.changeDisk(file), map: map.toString() },
      beforeWrite,
    );
  }

  /** Describes the rest of the zone at `offset`. `wanted` is true if that zone may hold data. */
  readonly allocation = async (offset: number): Promise<Extent[]> => [
    {
      length: zoneBytes - (offset % zoneBytes),
      wanted: this.#map.now[Math.floor(offset / zoneBytes)] !== unusedZone,
    },
  ];

  async read(offset: number, length: number, into: Buffer = Buffer.allocUnsafe(length)): Promise<Buffer> {
    // In a zone that was unused at the opening, only the blocks that were written since then hold data.
    const isHole =
      partsOf(offset, length, zoneBytes).every((zone) => this.#map.atOpening[zone] === unusedZone) &&
      !partsOf(offset, length, blockBytes).some((block) => this.#written.has(block));
    if (isHole) into.fill(0, 0, length);
    else {
      const disk = await this.#open();
      (await disk.read(offset, length)).copy(into);
    }
    return into.subarray(0, length);
  }

  async write(offset: number, data: Buffer): Promise<void> {
    await this.#beforeWrite(data.length);
    for (const zone of partsOf(offset, data.length, zoneBytes))
      if (this.#map.now[zone] === unusedZone) await this.#inTurn(() => this.#markAsUsed(zone));
    this.#written.add(partsOf(offset, data.length, blockBytes));
    await (await this.#open()).write(offset, data);
  }

  /** ESXi syncs a disk only when the disk is closed. */
  flush(): Promise<void> {
    return this.close();
  }

  async close(): Promise<void> {
    const disk = this.#disk;
    this.#disk = undefined;
    await (await disk)?.close();
  }

  #open(): Promise<ChangingDisk> {
    this.#disk ??= this.#vmware.changeDisk(this.#file);
    return this.#disk;
  }

  async #markAsUsed(zone: number): Promise<void> {
    const { now } = this.#map;
    const next = `${now.slice(0, zone)}${usedZone}${now.slice(zone + 1)}`;
    if (next !== now) await this.#vmware.writeFile(mapFileOf(this.#file), Buffer.from(next));
    this.#map.now = next;
  }
}

/** Returns the numbers of the zones or blocks that a range of bytes touches. `partBytes` is their size. */
function partsOf(offset: number, length: number, partBytes: number): number[] {
  const first = Math.floor(offset / partBytes);
  const end = Math.ceil((offset + length) / partBytes);
  return Array.from({ length: end - first }, (_, index) => first + index);
}
