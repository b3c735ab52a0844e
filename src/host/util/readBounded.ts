import { MinimeError } from '../../contract/errors.ts';
import { type Limit, limits, shownLimit } from '../../contract/limits.ts';
import type { Files, OpenFile } from '../ports/files.ts';
import { open, routeTo } from './files.ts';
import { notRegular } from './unfollowing.ts';

/**
 * A definition with UEFI variables takes about 100 KiB, and all other files on a quorum disk are smaller than
 * this too.
 */
const maximumBytes = limits.quorumDiskFile.value;

export const tooBig = 'It is far too big.';

/**
 * For files on a quorum disk or in a repository: whoever can write there could put a file in place that takes all
 * the memory of every host that reads it. Undefined if it has more than `largest` bytes. Rejects with `storage` for
 * a pipe or a device.
 */
export async function readBounded(path: string, largest = maximumBytes): Promise<Buffer | undefined> {
  const routed = routeTo(path);
  return await (routed?.readBounded?.(path, largest) ?? readBoundedFrom({ open }, path, largest));
}

/** Like `readBounded`, but rejects with `storage` if the file is too large. */
export async function readWithin(path: string, limit: Limit): Promise<Buffer> {
  const bytes = await readBounded(path, limit.value);
  if (bytes !== undefined) return bytes;
  throw new MinimeError({
    kind: 'storage',
    message: `${path} is too large to be what was written there.`,
    cause: `It has more than ${shownLimit(limit)}.`,
    remedy: 'Find out who else can write to that folder.',
  });
}

export async function readBoundedFrom(
  files: Pick<Files, 'open'>,
  path: string,
  largest: number,
): Promise<Buffer | undefined> {
  const file = await files.open(path, 'r');
  try {
    const found = await file.stat();
    // Reading a folder fails by itself.
    if (found.isDirectory()) return await file.readFile();
    if (!found.isFile()) throw notRegular(path);
    return found.size > largest ? undefined : await readMeasured(file, found.size);
  } finally {
    await file.close();
  }
}

/** Reads no more than was measured. `readFile` measures again, and the file may have become huge in between. */
export async function readMeasured(file: OpenFile, size: number): Promise<Buffer> {
  if (file.read === undefined) return await file.readFile();
  const bytes = Buffer.allocUnsafeSlow(size);
  for (let done = 0; done < size;) {
    const { bytesRead } = await file.read(bytes, done, size - done, done);
    if (bytesRead === 0) return bytes.subarray(0, done);
    done += bytesRead;
  }
  return bytes;
}
