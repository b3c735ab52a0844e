import { toErrorInfo } from '../../../../contract/errors.ts';
import { oneAtATime } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { type ChangingDisk, type VmwareHost } from '../../../ports/vmware.ts';
import { blockBytes, type Extent } from '../../images/blocks.ts';
import { type Image } from '../../images/image.ts';
import { BlockSet } from './blockSet.ts';

const zoneBytes = 256 * MiB;
const mapOf = (file: string): string => `${file}.used`;

/**
 * A flat disk on ESXi. ESXi does not report its holes, so the first comparison would have to read them all.
 * To avoid that, a map in a file beside the disk has one character for each zone, which is 0 until just
 * before the first write to that zone.
 */
export class FlatImage implements Image {
  readonly size: number;
  readonly #vmware: VmwareHost;
  readonly #file: string;
  readonly #beforeWrite: (bytes: number) => Promise<void>;
  /** The map of zones as it was when the image was opened, and as it is now. */
  readonly #map: { first: string; now: string };
  /** The blocks that were written since the image was opened. */
  readonly #written = new BlockSet();
  readonly #inTurn = oneAtATime();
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
    this.#map = { first: map, now: map };
    this.#disk = Promise.resolve(disk);
  }

  static async create(vmware: VmwareHost, file: string, size: number): Promise<void> {
    await (await vmware.createDisk(file, size)).close();
    await vmware.writeFile(mapOf(file), Buffer.alloc(Math.ceil(size / zoneBytes), '0'));
  }

  static async open(
    vmware: VmwareHost,
    file: string,
    beforeWrite: (bytes: number) => Promise<void>,
  ): Promise<FlatImage> {
    // A missing map only costs time: every zone then counts as written, and is read.
    const map = await vmware
      .readFile(mapOf(file), MiB)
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
      wanted: this.#map.now[Math.floor(offset / zoneBytes)] !== '0',
    },
  ];

  async read(offset: number, length: number, into: Buffer = Buffer.allocUnsafe(length)): Promise<Buffer> {
    // In a zone that was unused at the opening, only the blocks that were written since then hold data.
    const isHole =
      partsOf(offset, length, zoneBytes).every((zone) => this.#map.first[zone] === '0') &&
      !partsOf(offset, length, blockBytes).some((block) => this.#written.has(block));
    if (isHole) into.fill(0, 0, length);
    else (await (await this.#open()).read(offset, length)).copy(into);
    return into.subarray(0, length);
  }

  async write(offset: number, data: Buffer): Promise<void> {
    await this.#beforeWrite(data.length);
    for (const zone of partsOf(offset, data.length, zoneBytes))
      if (this.#map.now[zone] === '0') await this.#inTurn(() => this.#markAsUsed(zone));
    this.#written.add(partsOf(offset, data.length, blockBytes));
    await (await this.#open()).write(offset, data);
  }

  /** Only closing the disk syncs it. The next read or write opens it again. */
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
    const next = `${now.slice(0, zone)}1${now.slice(zone + 1)}`;
    if (next !== now) await this.#vmware.writeFile(mapOf(this.#file), Buffer.from(next));
    this.#map.now = next;
  }
}

/** Returns the numbers of the parts, of `bytes` each, that a range of bytes touches. */
function partsOf(offset: number, length: number, bytes: number): number[] {
  const first = Math.floor(offset / bytes);
  return Array.from({ length: Math.ceil((offset + length) / bytes) - first }, (_, index) => first + index);
}
