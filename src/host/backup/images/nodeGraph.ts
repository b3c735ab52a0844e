import { open } from 'node:fs/promises';
import { MinimeError } from '../../../contract/errors.ts';
import { withoutLinks } from '../../util/unfollowing.ts';
import type { DiskImage } from './image.ts';

/**
 * Tells QEMU how to open an image: each file and each backing file by the path in the manifest. Without
 * `backing`, QEMU would open whatever file the image header names, and anyone who can write to the repository
 * can change that header.
 */
export function nodeGraph({ path, format, backing }: DiskImage): object {
  const file = { driver: 'file', filename: path };
  return format !== 'qcow2'
    ? { driver: format, file }
    : { driver: 'qcow2', file, backing: backing === undefined ? null : nodeGraph(backing) };
}

/**
 * Bits of a qcow2 header that make an image unusable or move its data elsewhere. Source:
 * docs/interop/qcow2.txt of QEMU. Bit 0, "dirty", is no reason to refuse an image: only its reference counts
 * may be wrong, which QEMU needs for writing, not for reading.
 */
const features = { corrupt: 2, externalData: 4 } as const;

/** Why an image with this header cannot be a disk of a restore point. Undefined if it can. */
export function unfitHeader(header: Buffer): string | undefined {
  if (header.length < 104 || header.toString('latin1', 0, 4) !== 'QFI\xfb') return 'it is no qcow2 image';
  if (header.readUInt32BE(4) !== 3) return 'it is a qcow2 image of another version';
  if (header.readUInt32BE(32) !== 0) return 'it is encrypted';
  const incompatible = header.readUInt32BE(76);
  if ((incompatible & features.externalData) !== 0) return 'it takes its data from another file';
  if ((incompatible & features.corrupt) !== 0) return 'QEMU has marked it as corrupt';
  return undefined;
}

/** Rejects with `storage` if one of these files is missing, is a link, or must not be opened by QEMU. */
export async function checkHeaders(image: DiskImage): Promise<void> {
  for (let each: DiskImage | undefined = image; each !== undefined; each = each.backing) {
    const file = await open(each.path, withoutLinks('r'));
    let reason: string | undefined;
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(104), 0, 104, 0);
      if (each.format === 'qcow2') reason = unfitHeader(buffer.subarray(0, bytesRead));
    } finally {
      await file.close();
    }
    if (reason !== undefined) {
      throw new MinimeError({
        kind: 'storage',
        message: `The image ${each.path} is damaged or not the one that was written: ${reason}.`,
      });
    }
  }
}
