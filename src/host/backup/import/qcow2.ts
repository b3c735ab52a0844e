import { promisify } from 'node:util';
import { inflateRaw } from 'node:zlib';
import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { damagedFile, type SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';

/*
 * As with VMDK, QEMU never gets the file: it would open what the header names, and take a missing end for zeros.
 * The format is in docs/interop/qcow2 of QEMU.
 */

export const convertIt =
  'If you trust the file, convert it with "qemu-img convert -O qcow2". Import the result, or name it in the .ovf.';

const features = { dirty: 1, corrupt: 2, dataFile: 4, zstd: 8, subclusters: 16 };
const flags = { zeros: 1n, compressed: 1n << 62n };
const placeIn = (entry: bigint): number => Number(entry & 0x00ff_ffff_ffff_fe00n);

const featuresIn = (header: Buffer): number =>
  header.readUInt32BE(4) === 3 ? Number(header.readBigUInt64BE(72)) : 0;
const pageBytes = 4096;

function obstacleIn(header: Buffer): string | undefined {
  const version = header.readUInt32BE(4);
  const used = featuresIn(header);
  if (version !== 2 && version !== 3) return `has the version ${version}`;
  if (header.readBigUInt64BE(8) !== 0n) return 'builds on a backing file';
  if (header.readUInt32BE(32) !== 0) return 'is encrypted';
  if (used & features.dataFile) return 'takes its data from another file';
  if (used & features.corrupt) return 'QEMU has marked as corrupt';
  if (used & features.zstd) return 'is compressed with zstd';
  return used > features.dirty + features.subclusters ? 'has features that Minime does not know' : undefined;
}

/** Reads only this file. Rejects if the image needs another. */
export async function openQcow2(file: SourceFile): Promise<SourceDisk> {
  const header = await file.read(0, 104);
  const obstacle = obstacleIn(header);
  if (obstacle !== undefined)
    throw cannotBeRead(file.name, `It is a qcow2 image that ${obstacle}.`, convertIt);
  const bits = header.readUInt32BE(20);
  const size = Number(header.readBigUInt64BE(24));
  const clusterBytes = 2 ** bits;
  const entryBytes = featuresIn(header) & features.subclusters ? 16 : 8;
  const perTable = clusterBytes / entryBytes;
  const tables = Math.ceil(size / clusterBytes / perTable);
  // QEMU allows no more tables either.
  if (bits < 9 || bits > 21 || size > 2 ** 46 || tables > Math.min(header.readUInt32BE(36), 2 ** 22))
    throw damagedFile(file.name, 'The sizes in its header make no sense.');
  const directory = file.part(file.name, Number(header.readBigUInt64BE(40)), tables * 8);
  let last: { start: number; page: Promise<Buffer> } | undefined;

  async function tableAt(index: number): Promise<number> {
    const within = (index * 8) % pageBytes;
    const start = index * 8 - within;
    if (last?.start !== start)
      last = { start, page: directory.read(start, Math.min(pageBytes, directory.size - start)) };
    return placeIn((await last.page).readBigUInt64BE(within));
  }

  async function inflated(entry: bigint): Promise<Buffer> {
    const placeBits = 70 - bits;
    const place = Number(BigInt.asUintN(placeBits, entry));
    const sectors = Number(BigInt.asUintN(62, entry) >> BigInt(placeBits)) + 1;
    file.mustHave(place, 1);
    const packed = await file.read(place, Math.min(sectors * 512 - (place % 512), file.size - place));
    const options = { maxOutputLength: clusterBytes, chunkSize: clusterBytes };
    const cluster = await promisify(inflateRaw)(packed, options).catch(() => undefined);
    if (cluster?.length === clusterBytes) return cluster;
    throw damagedFile(file.name, `Its data at byte ${place} cannot be unpacked.`);
  }

  /** `written`: one bit for each of the 32 parts of the cluster. */
  async function readSubclusters(
    place: number,
    written: number,
    into: Buffer,
    skipped: number,
  ): Promise<void> {
    const startOf = (part: number): number => Math.max((part * clusterBytes) / 32 - skipped, 0);
    for (let first = 0, part = 0; part <= 32; part++) {
      if (part < 32 && (written >>> part) & 1) continue;
      const run = into.subarray(startOf(first), startOf(part));
      if (run.length > 0) await file.readInto(run, place + skipped + startOf(first));
      first = part + 1;
    }
  }

  async function readCluster(described: Buffer, into: Buffer, skipped: number): Promise<boolean> {
    const entry = described.readBigUInt64BE();
    if (entry & flags.compressed) (await inflated(entry)).copy(into, 0, skipped);
    else if (entry & flags.zeros || placeIn(entry) === 0) return false;
    else if (entryBytes === 16)
      await readSubclusters(placeIn(entry), described.readUInt32BE(12), into, skipped);
    else await file.readInto(into, placeIn(entry) + skipped);
    return true;
  }

  const overlay: SourceDisk['overlay'] = async (into, offset) => {
    const end = Math.min(size, offset + into.length);
    let hasData = false;
    for (let first = Math.floor(offset / clusterBytes); Math.max(first * clusterBytes, offset) < end;) {
      const count = Math.min(perTable - (first % perTable), Math.ceil(end / clusterBytes) - first);
      const table = await tableAt(Math.floor(first / perTable));
      const entries =
        table === 0
          ? Buffer.alloc(0)
          : await file.read(table + (first % perTable) * entryBytes, count * entryBytes);
      for (let index = 0; index < entries.length / entryBytes; index++) {
        const start = (first + index) * clusterBytes;
        const from = Math.max(start, offset);
        const part = into.subarray(from - offset, Math.min(start + clusterBytes, end) - offset);
        hasData = (await readCluster(entries.subarray(index * entryBytes), part, from - start)) || hasData;
      }
      first += count;
    }
    return hasData;
  };
  return { size: Math.ceil(size / 512) * 512, snapshots: header.readUInt32BE(60), overlay };
}
