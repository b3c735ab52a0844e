import { readdir, readFile, readlink } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

/** Readers for /sys and /proc. Empty if there is none: a device or a process may disappear at any moment. */
export const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
export const linkAt = (path: string): Promise<string> => readlink(path).catch(() => '');
export const textAt = (path: string): Promise<string> =>
  readFile(path, 'utf8').then(
    (text) => text.trim(),
    () => '',
  );

/** The folder of a device itself. The folders that list devices contain links to these. */
export async function deviceFolder(path: string): Promise<string> {
  const link = await linkAt(path);
  return link === '' ? path : resolve(dirname(path), link);
}
