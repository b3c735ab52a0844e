import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { type Limit, shownLimit } from '../../../src/contract/limits.ts';

/**
 * Reads a file that other programs write. Follows links, and takes /dev/null for an empty file, as ssh does. Rejects
 * like `readFile`, and also for a pipe, or for more than `limit`: the message of the error says why.
 */
export async function readSmallFile(path: string, limit: Limit): Promise<Buffer> {
  // Opening a pipe would wait for its writer. Windows has no such flag, and `undefined` adds no bit.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    if ((await file.stat()).isFIFO()) throw new Error('It is a pipe, not a file.');
    // Not by its size: a device has none, and a file may grow.
    const chunks: Buffer[] = [];
    for (let size = 0; size <= limit.value;) {
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(2 ** 16));
      if (bytesRead === 0) return Buffer.concat(chunks);
      chunks.push(buffer.subarray(0, bytesRead));
      size += bytesRead;
    }
    throw new Error(`It is larger than ${shownLimit(limit)}.`);
  } finally {
    await file.close();
  }
}
