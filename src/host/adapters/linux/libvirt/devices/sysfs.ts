import { readdir, readFile, readlink } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';

/**
 * How the kernel says that there is none. ENODEV and ESRCH: the device or process has just gone. ENXIO and EINVAL: the device has
 * no such value, or the path is no link. ENOTDIR: lists of devices also hold plain files, such as `bonding_masters`.
 */
const noneCodes = ['ENOENT', 'ENODEV', 'ESRCH', 'ENXIO', 'EINVAL', 'ENOTDIR'];

const orNone = <T>(path: string, read: Promise<T>, none: T): Promise<T> =>
  read.catch((error: NodeJS.ErrnoException) => {
    if (noneCodes.includes(error.code ?? '')) return none;
    throw new MinimeError({
      kind: 'tool-failed',
      message: `${path} cannot be read.`,
      cause: error.message,
      remedy: 'Look for the reason in the log of the kernel: journalctl --dmesg.',
    });
  });

/** Readers for /sys and /proc. Empty if there is none. Any other failure rejects, or a device in use would count as free. */
export const namesIn = (folder: string): Promise<string[]> => orNone(folder, readdir(folder), []);
export const linkAt = (path: string): Promise<string> => orNone(path, readlink(path), '');
export const textAt = async (path: string): Promise<string> =>
  (await orNone(path, readFile(path, 'utf8'), '')).trim();

/** The folder of a device itself. The folders that list devices contain links to these. */
export async function deviceFolder(path: string): Promise<string> {
  const link = await linkAt(path);
  return link === '' ? path : resolve(dirname(path), link);
}
