import { createHash } from 'node:crypto';
import { createGunzip } from 'node:zlib';
import { z } from 'zod';
import { limits } from '../../../../../contract/limits.ts';

/* Media are small files of a restore point, so earlier releases verify them, and carry them into copies and vaults. */

export const mediaFolder = 'media/';
export const mediaList = `${mediaFolder}list.json`;
export const packedFile = (name: string): string => `${mediaFolder}${name}.gz`;

/** The names of the media among the files of a point. */
export const mediaAmong = (files: readonly { path: string }[]): string[] =>
  files.flatMap(({ path }) => /^media\/(\w+)\.gz$/.exec(path)?.[1] ?? []);

const keptMediumSchema = z.object({
  name: z.string().regex(/^[a-z0-9]{1,32}$/),
  /** Where its host had it. */
  path: z.string().max(4096),
  /** Its bytes and their SHA-256, unpacked. */
  size: z.number().int().nonnegative().max(limits.medium.value),
  sha256: z.string(),
});
export type KeptMedium = z.infer<typeof keptMediumSchema>;

export const keptMediaSchema = z.object({ media: z.array(keptMediumSchema).max(limits.media.value) });

/** The content of a packed medium, in pieces. Rejects if it has more than `most` bytes. */
export async function* unpacked(packed: Buffer, most: number): AsyncGenerator<Buffer, void> {
  let size = 0;
  for await (const piece of createGunzip({ chunkSize: 256 * 1024 }).end(packed) as AsyncIterable<Buffer>) {
    size += piece.length;
    if (size > most) throw new Error(`it has more than ${most} bytes`);
    yield piece;
  }
}

export async function sumOf(pieces: AsyncIterable<Buffer>): Promise<Pick<KeptMedium, 'size' | 'sha256'>> {
  const hash = createHash('sha256');
  let size = 0;
  for await (const piece of pieces) {
    size += piece.length;
    hash.update(piece);
  }
  return { size, sha256: hash.digest('hex') };
}
