import { type Files, open, routeTo } from './files.ts';

/**
 * A definition with UEFI variables takes about 100 KiB, and all other files on a quorum disk are smaller than
 * this too.
 */
const maximumBytes = 64 * 1024 * 1024;

export const tooBig = 'It is far too big.';

/**
 * For files on a quorum disk or in a repository: whoever can write there could put a file in place that takes all
 * the memory of every host that reads it. Undefined if it has more than `largest` bytes.
 */
export async function readBounded(path: string, largest = maximumBytes): Promise<Buffer | undefined> {
  const routed = routeTo(path);
  return await (routed?.readBounded?.(path, largest) ?? readBoundedFrom({ open }, path, largest));
}

export async function readBoundedFrom(
  files: Pick<Files, 'open'>,
  path: string,
  largest: number,
): Promise<Buffer | undefined> {
  const file = await files.open(path, 'r');
  try {
    return (await file.stat()).size > largest ? undefined : await file.readFile();
  } finally {
    await file.close();
  }
}
