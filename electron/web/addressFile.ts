import { lstat } from 'node:fs/promises';
import { MinimeError } from '../../src/contract/errors.ts';
import { writePrivateFile } from '../console/files/writePrivateFile.ts';
import { KEY_LIFETIME } from './keys.ts';

/**
 * Keeps an address in a private file that works whenever the admin gets to it, also after an earlier page was
 * closed. Rejects with `storage` if the file cannot be written at first; later failures only go to `onFailure`.
 */
export async function keepAddress(
  file: string,
  options: { newAddress: () => string; signal: AbortSignal; onFailure: (error: unknown) => void },
): Promise<void> {
  const renew = async () => {
    // Replacing /dev/stdout or /dev/null would break other programs.
    const there = await lstat(file).catch(() => undefined);
    if (there?.isFile() === false) throw new Error('It is a link, a folder or a device.');
    await writePrivateFile(file, `${options.newAddress()}\n`);
  };
  await renew().catch((error: unknown) => {
    throw new MinimeError({
      kind: 'storage',
      message: `The address cannot be written to ${file}.`,
      cause: error instanceof Error ? error.message : String(error),
      remedy: 'Choose another file with --url-file.',
    });
  });
  const timer = setInterval(() => void renew().catch(options.onFailure), KEY_LIFETIME - 10_000);
  options.signal.addEventListener('abort', () => clearInterval(timer), { once: true });
}
