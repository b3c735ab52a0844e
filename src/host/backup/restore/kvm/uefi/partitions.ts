import { isZero } from '../../../images/blocks.ts';
import type { Image } from '../../../images/image.ts';
import { PatchedDisk } from '../../patches.ts';

export type BootDisk = Pick<Image, 'size' | 'read'>;
export type BootsWith = 'bios' | 'efi' | 'both';

interface Partition {
  start: number;
  size: number;
  /** An EFI system partition. */
  isSystem: boolean;
  /** The code in the first sector could continue here. */
  servesBios: boolean;
}

export const sector = 512;
/** As a GPT stores them. */
const systemType = '28732ac11ff8d211ba4b00a0c93ec93b';
/** Of GRUB and of FreeBSD. */
const biosTypes = ['4861682149646f6e744e656564454649', '9d6bbd83417fdc11be0b001560b84f0f'];
const legacyBootable = 4;

/** Throws a `RangeError` if the table leads outside the disk. */
export async function partitionsOf(disk: PatchedDisk): Promise<Partition[]> {
  const [mbr, gpt] = [await disk.read(0, sector), await disk.read(sector, sector)];
  if (gpt.toString('latin1', 0, 8) !== 'EFI PART') {
    return (mbr.readUInt16LE(510) === 0xaa55 ? [446, 462, 478, 494] : []).map((at) => ({
      start: mbr.readUInt32LE(at + 8) * sector,
      size: mbr.readUInt32LE(at + 12) * sector,
      isSystem: mbr[at + 4] === 0xef,
      servesBios: mbr[at] === 0x80,
    }));
  }
  const bytesAt = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at)) * sector;
  const partitions: Partition[] = [];
  for (let index = 0; index < Math.min(gpt.readUInt32LE(80), 256); index++) {
    const entry = await disk.read(bytesAt(gpt, 72) + index * gpt.readUInt32LE(84), 56);
    const type = entry.toString('hex', 0, 16);
    partitions.push({
      start: bytesAt(entry, 32),
      size: bytesAt(entry, 40) - bytesAt(entry, 32) + sector,
      isSystem: type === systemType,
      servesBios: biosTypes.includes(type) || (entry.readUInt8(48) & legacyBootable) !== 0,
    });
  }
  return partitions;
}

/** Undefined for a disk that is blank, or holds only data. */
export async function bootsWith(from: BootDisk): Promise<BootsWith | undefined> {
  const disk = new PatchedDisk(from);
  try {
    const [code, partitions] = [await disk.read(0, 440), await partitionsOf(disk)];
    // Code alone says little: Windows and parted also write it to disks that never boot with it.
    const hasBios =
      code.includes('GRUB') || (!isZero(code) && partitions.some(({ servesBios }) => servesBios));
    if (partitions.some(({ isSystem }) => isSystem)) return hasBios ? 'both' : 'efi';
    return hasBios ? 'bios' : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
