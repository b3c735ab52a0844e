import { join } from 'node:path';
import { MinimeError } from '../../contract/errors.ts';
import { blockBytes, isZero } from '../../host/backup/images/blocks.ts';
import type { Images } from '../../host/backup/images/images.ts';
import { RawImage } from '../../host/backup/images/rawImage.ts';
import { type DiskReader } from '../../host/backup/targets/repository/repository.ts';
import { withFile } from '../world/guestDisks.ts';

/**
 * Images without QEMU, which the console's machine may not have. All are raw, and a clone copies the blocks
 * that are not zeros.
 */
export const plainImages = (at: Images['at']): Images => ({
  clones: async () => true,
  prepare: async () => undefined,
  make: async ({ folder, name, size }, before) => {
    const path = join(folder, `${name}.raw`);
    const image = await RawImage.create(path, size);
    try {
      if (before !== undefined) await copyData(before.path, image);
    } finally {
      await image.close();
    }
    return { path, format: 'raw' };
  },
  create: async ({ path, format }, size) => {
    if (format !== 'raw') throw onlyRaw(format);
    await (await RawImage.create(path, size)).close();
  },
  grow: ({ path }, size) => withFile(path, 'r+', (file) => file.truncate(size)),
  open: ({ path }, mode) => RawImage.open(path, mode),
  vmFormat: 'raw',
  at,
});

const onlyRaw = (format: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `Embedded hosts cannot write ${format} images.`,
    remedy: 'Choose the format raw.',
  });

export async function copyData(from: string, to: RawImage): Promise<void> {
  const source = await RawImage.open(from, 'r');
  try {
    for await (const { block, data } of dataOf(source)) await to.write(block * blockBytes, data);
  } finally {
    await source.close();
  }
}

/** The blocks of an image that are not zeros. */
export async function* dataOf(
  image: Pick<DiskReader, 'size' | 'read'>,
): AsyncGenerator<{ block: number; data: Buffer }, void> {
  const atOnce = 16 * blockBytes;
  for (let offset = 0; offset < image.size; offset += atOnce) {
    const bytes = await image.read(offset, Math.min(atOnce, image.size - offset));
    for (let start = 0; start < bytes.length; start += blockBytes) {
      const data = bytes.subarray(start, start + blockBytes);
      if (!isZero(data)) yield { block: (offset + start) / blockBytes, data };
    }
  }
}
