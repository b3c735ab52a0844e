import { open } from 'node:fs/promises';

/**
 * Empty if the process has ended. Reads until the end: the asynchronous readFile of Node 18 stops after the
 * first page of such a file.
 */
export async function readAll(path: string): Promise<string> {
  try {
    const file = await open(path, 'r');
    try {
      const parts: Buffer[] = [];
      for (;;) {
        const { bytesRead, buffer } = await file.read({ buffer: Buffer.allocUnsafe(4096) });
        if (bytesRead === 0) return Buffer.concat(parts).toString('utf8');
        parts.push(buffer.subarray(0, bytesRead));
      }
    } finally {
      await file.close();
    }
  } catch (error) {
    if (isGone(error)) return '';
    throw error;
  }
}

/** ESRCH: the process ended while its file was open. */
export const isGone = (error: unknown): boolean =>
  ['ENOENT', 'ESRCH', 'EINVAL'].includes((error as NodeJS.ErrnoException).code ?? '');
