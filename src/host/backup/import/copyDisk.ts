import { dirname } from 'node:path';
import { MiB } from '../../../util/units.ts';
import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { blockBytes, isZero } from '../images/blocks.ts';
import type { DiskImage, Image } from '../images/image.ts';
import type { Images } from '../images/images.ts';
import type { Reading } from './foreignVm.ts';
import { mustHaveRoom } from './room.ts';

const windowBytes = 2 * MiB;
const parallel = 4;

/** Leaves out blocks of zeros. */
export async function writeData(to: Pick<Image, 'write'>, offset: number, data: Buffer): Promise<void> {
  let start = 0;
  for (let at = 0; start < data.length; at += blockBytes) {
    // Also true past the end.
    if (!isZero(data.subarray(at, at + blockBytes))) continue;
    if (start < at) await to.write(offset + start, data.subarray(start, at));
    start = at + blockBytes;
  }
}

/** Creates an image with the content of a disk. Zeros take no space in it. */
export async function copyDisk(
  from: SourceDisk,
  { images, to }: { images: Images; to: DiskImage },
  { signal, onRead }: Pick<Reading, 'signal' | 'onRead'>,
): Promise<void> {
  await images.create(to, from.size);
  const image = await images.open(to, 'r+');
  let next = 0;
  const copyBlocks = async (): Promise<void> => {
    const buffer = Buffer.alloc(windowBytes);
    while (next < (from.zerosFrom ?? from.size)) {
      signal.throwIfAborted();
      const offset = next;
      next += windowBytes;
      const data = buffer.subarray(0, from.size - offset);
      if (await from.overlay(data, offset)) {
        await mustHaveRoom(dirname(to.path));
        await writeData(image, offset, data);
        data.fill(0);
      }
      onRead(data.length);
    }
  };
  const loops = Array.from({ length: parallel }, copyBlocks);
  try {
    await Promise.all(loops);
    if (next < from.size) onRead(from.size - next);
    await image.flush();
  } finally {
    // After an error, the others must have ended before their files are closed.
    next = from.size;
    await Promise.allSettled(loops);
    await image.close();
  }
}
