import { MiB } from '../../../util/units.ts';
import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { damagedFile, type SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { mappedDisk, senselessSizes } from './blockMap.ts';
import { convertIt } from './qcow2.ts';
import { mergeIt } from './vhd.ts';

/* The format of Hyper-V, which Microsoft describes in [MS-VHDX]. */

/** GUIDs, in the order of their bytes in the file. */
const regions = { table: '6677c22d23f600429d64115e9bfd4a08', metadata: '06a27c8b90479a4bb8fe575f050f886e' };
const items = {
  parameters: '3767a1ca36fa434db3b633f0aa44e76b',
  size: '2442a52f1bcd7648b2115dbed83bf4b8',
  sectorBytes: '1dbf41816fa90947ba47f233a8faab5f',
  physicalSectorBytes: 'c748a3cd5d4471449cc9e9885251c556',
  serial: 'ab12cabee6b2234593efc309e000c746',
  parent: '2d5fd3a80bb34d45abf7d3d84834ab0c',
};
const flags = { neededRegion: 1, neededItem: 4, hasParent: 2 };
const blockStates = { whole: 6, partly: 7 };
const tableBytes = 65_536;
const pageBytes = 4096;

/** CRC-32C of a header, whose own checksum counts as zeros. */
export function checksumOf(block: Buffer): number {
  let sum = ~0;
  for (const [at, byte] of block.entries()) {
    sum ^= at >= 4 && at < 8 ? 0 : byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0x82f6_3b78 : 0);
  }
  return ~sum >>> 0;
}

/** The format keeps each header twice. Resolves with those that are whole, and rejects if neither is. */
async function copiesOf(
  file: SourceFile,
  mark: string,
  firstAt: number,
  bytes: number,
): Promise<[Buffer, ...Buffer[]]> {
  const both = [await file.read(firstAt, bytes), await file.read(firstAt + tableBytes, bytes)];
  const [first, ...others] = both.filter(
    (one) => one.toString('latin1', 0, 4) === mark && one.readUInt32LE(4) === checksumOf(one),
  );
  if (first === undefined) throw damagedFile(file.name, 'The checksums of its headers are wrong.');
  return [first, ...others];
}

/** True if the log has changes to the tables that may not have reached them. */
async function hasOpenLog(file: SourceFile, header: Buffer): Promise<boolean> {
  const id = header.subarray(48, 64);
  if (id.every((byte) => byte === 0)) return false;
  const log = file.part(file.name, Number(header.readBigUInt64LE(72)), header.readUInt32LE(68));
  // Hyper-V's log has 1 MiB. A far larger one is not searched.
  if (log.size > 64 * MiB) return true;
  for (let at = 0; at < log.size; at += pageBytes) {
    const entry = await log.read(at, 48);
    if (entry.toString('latin1', 0, 4) === 'loge' && id.equals(entry.subarray(32))) return true;
  }
  return false;
}

const unknownFeatures = (file: SourceFile): Error =>
  cannotBeRead(file.name, 'It is a VHDX image with features that Minime does not know.', convertIt);

/** The entries of 32 bytes in a table, by their GUIDs. Throws if one that a reader must know is unknown. */
function entriesIn(
  file: SourceFile,
  list: Buffer,
  count: number,
  known: Readonly<Record<string, string>>,
  isNeeded: (entry: Buffer) => boolean,
): (id: string) => Buffer {
  if (count * 32 > list.length) throw senselessSizes(file);
  const entries = Array.from({ length: count }, (_, index) => list.subarray(index * 32, index * 32 + 32));
  const idOf = (entry: Buffer): string => entry.toString('hex', 0, 16);
  if (entries.some((one) => isNeeded(one) && !Object.values(known).includes(idOf(one))))
    throw unknownFeatures(file);
  return (id) => {
    const entry = entries.find((one) => idOf(one) === id);
    if (entry === undefined) throw damagedFile(file.name, 'A part of its header is missing.');
    return entry;
  };
}

async function layoutOf(file: SourceFile) {
  const [list] = await copiesOf(file, 'regi', 3 * tableBytes, tableBytes);
  const regionEntry = entriesIn(file, list.subarray(16), list.readUInt32LE(8), regions, (entry) =>
    Boolean(entry.readUInt32LE(28) & flags.neededRegion),
  );
  const region = (id: string): SourceFile =>
    file.part(file.name, Number(regionEntry(id).readBigUInt64LE(16)), regionEntry(id).readUInt32LE(24));
  const metadata = region(regions.metadata);
  const index = await metadata.read(0, tableBytes);
  const itemEntry = entriesIn(file, index.subarray(32), index.readUInt16LE(10), items, (entry) =>
    Boolean(entry.readUInt32LE(24) & flags.neededItem),
  );
  const item = (id: string, bytes: number): Promise<Buffer> =>
    metadata.read(itemEntry(id).readUInt32LE(16), bytes);
  const parameters = await item(items.parameters, 8);
  return {
    table: region(regions.table),
    blockBytes: parameters.readUInt32LE(0),
    hasParent: Boolean(parameters.readUInt32LE(4) & flags.hasParent),
    size: Number((await item(items.size, 8)).readBigUInt64LE()),
    sectorBytes: (await item(items.sectorBytes, 4)).readUInt32LE(),
  };
}

/** Reads only this file. Rejects if the image needs another. */
export async function openVhdx(file: SourceFile): Promise<SourceDisk> {
  const header = (await copiesOf(file, 'head', tableBytes, pageBytes)).reduce((one, other) =>
    other.readBigUInt64LE(8) > one.readBigUInt64LE(8) ? other : one,
  );
  if (header.readUInt16LE(66) !== 1) throw unknownFeatures(file);
  if (await hasOpenLog(file, header)) {
    throw cannotBeRead(
      file.name,
      'It was in use when it was copied, or its host crashed.',
      'Shut the VM down, and export it again. If you trust the file, "qemu-img check -r all" repairs a copy of it.',
    );
  }
  const { table, blockBytes, hasParent, size, sectorBytes } = await layoutOf(file);
  if (hasParent) throw cannotBeRead(file.name, 'It holds only the changes to another disk.', mergeIt);
  if (sectorBytes !== 512) {
    throw cannotBeRead(
      file.name,
      `Its sectors have ${sectorBytes} bytes. With the 512 of an imported disk, the guest would not find its partitions.`,
      'In Hyper-V, copy its files to a disk from "New-VHD -LogicalSectorSizeBytes 512", and import that.',
    );
  }
  // After so many blocks, the table has one entry that only a disk with a parent uses.
  const perChunk = (2 ** 23 * sectorBytes) / blockBytes;
  return mappedDisk(file, {
    size,
    blockBytes,
    readBlock: async (index, into, skipped) => {
      const entry = (await table.read((index + Math.floor(index / perChunk)) * 8, 8)).readBigUInt64LE();
      const state = Number(entry & 7n);
      if (state === blockStates.partly) throw damagedFile(file.name, 'A block of it refers to another disk.');
      if (state !== blockStates.whole) return false;
      await file.readInto(into, Number(entry >> 20n) * MiB + skipped);
      return true;
    },
  });
}
