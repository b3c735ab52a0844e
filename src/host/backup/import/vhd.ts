import { cannotBeRead, type SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { damagedFile, type SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { mappedDisk, senselessSizes } from './blockMap.ts';
import { openRaw } from './formats.ts';

/* The format of Azure, XenServer and early Hyper-V: Microsoft's "Virtual Hard Disk Image Format Specification". */

const sector = 512;
const types = { fixed: 2, growing: 3 };
const absent = 0xffff_ffff;

export const mergeIt =
  'Delete the checkpoints or snapshots of the VM, wait until they are merged, and export it again.';

function isWhole(block: Buffer, mark: string, sumAt: number): boolean {
  const sum = block.reduce((all, byte, at) => all + (at >= sumAt && at < sumAt + 4 ? 0 : byte), 0);
  return block.toString('latin1', 0, 8) === mark && block.readUInt32BE(sumAt) === ~sum >>> 0;
}

/** Undefined if the file does not end like a VHD. One of fixed size has no other mark. */
export async function footerOf(file: SourceFile): Promise<Buffer | undefined> {
  const footer = file.size < sector ? undefined : await file.read(file.size - sector, sector);
  return footer !== undefined && isWhole(footer, 'conectix', 64) ? footer : undefined;
}

async function growingDisk(file: SourceFile, size: number, headerAt: number): Promise<SourceDisk> {
  const header = await file.read(headerAt, 1024);
  if (!isWhole(header, 'cxsparse', 36)) throw damagedFile(file.name, 'The checksum of its header is wrong.');
  const [blocks, blockBytes] = [header.readUInt32BE(28), header.readUInt32BE(32)];
  if (blocks * blockBytes < size) throw senselessSizes(file);
  const table = file.part(file.name, Number(header.readBigUInt64BE(16)), blocks * 4);
  const bitmapBytes = Math.ceil(blockBytes / sector / 8 / sector) * sector;
  return mappedDisk(file, {
    size,
    blockBytes,
    readBlock: async (index, into, skipped) => {
      const entry = (await table.read(index * 4, 4)).readUInt32BE();
      if (entry === absent) return false;
      const written = await file.read(entry * sector, bitmapBytes);
      await file.readInto(into, entry * sector + bitmapBytes + skipped);
      // A sector that was never written may hold whatever the storage had there before.
      for (let one = Math.floor(skipped / sector); one * sector < skipped + into.length; one++) {
        if (written.readUInt8(one >> 3) & (0x80 >> (one & 7))) continue;
        into.subarray(Math.max(one * sector - skipped, 0), (one + 1) * sector - skipped).fill(0);
      }
      return true;
    },
  });
}

/** Reads only this file. Rejects if the image needs another. */
export async function openVhd(file: SourceFile): Promise<SourceDisk> {
  const footer = await footerOf(file);
  if (footer === undefined) throw damagedFile(file.name, 'It does not end like a VHD.');
  const [size, type] = [Number(footer.readBigUInt64BE(48)), footer.readUInt32BE(60)];
  const content = file.part(file.name, 0, file.size - sector);
  if (type === types.fixed) return openRaw(content.part(file.name, 0, size));
  if (type === types.growing) return await growingDisk(content, size, Number(footer.readBigUInt64BE(16)));
  throw cannotBeRead(file.name, 'It holds only the changes to another disk.', mergeIt);
}
