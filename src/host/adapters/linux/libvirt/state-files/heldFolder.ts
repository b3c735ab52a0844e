import { constants } from 'node:fs';
import { type FileHandle, lstat, open, readdir, rmdir, unlink } from 'node:fs/promises';
import { MinimeError } from '../../../../../contract/errors.ts';

/**
 * For folders that belong to the users that QEMU and swtpm run as. A guest that has broken out could replace
 * anything in them by a symbolic link at any moment, and we are root. A check of a path is therefore worth
 * nothing by the time the path is used. But an open folder cannot be replaced, so we open one level after the
 * other without following links, and name what is in a folder through its descriptor.
 */

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;

/** The dot makes this the folder itself. Without it, the path would end in a link of the kernel's. */
const pathOf = (folder: FileHandle): string => `/proc/self/fd/${folder.fd}/.`;

/** Undefined if it is missing, or is not what `flags` ask for, such as a link. */
async function openUnlinked(path: string, flags = 0): Promise<FileHandle | undefined> {
  try {
    return await open(path, flags | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP'].includes((error as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw error;
  }
}

/**
 * Visits the regular files in a folder and in the folders directly in it, in the order of their names. `path` is
 * relative to the folder.
 */
export async function eachFile(
  folder: string,
  visit: (path: string, file: FileHandle) => Promise<void>,
  above = '',
): Promise<void> {
  const held = await openUnlinked(folder, O_DIRECTORY);
  if (held === undefined) return;
  try {
    const entries = await readdir(pathOf(held), { withFileTypes: true });
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const [path, place] = [`${above}${entry.name}`, `${pathOf(held)}/${entry.name}`];
      if (entry.isDirectory() && above === '') await eachFile(place, visit, `${path}/`);
      if (!entry.isFile()) continue;
      const file = await openUnlinked(place);
      try {
        if (file !== undefined && (await file.stat()).isFile()) await visit(path, file);
      } finally {
        await file?.close();
      }
    }
  } finally {
    await held.close();
  }
}

/** Deletes a file, a link, or a folder with everything in it. Does nothing if there is none. */
export async function removeAll(path: string): Promise<void> {
  const folder = await openUnlinked(path, O_DIRECTORY);
  if (folder === undefined) {
    await unlink(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    return;
  }
  try {
    for (const name of await readdir(pathOf(folder))) await removeAll(`${pathOf(folder)}/${name}`);
  } finally {
    await folder.close();
  }
  await rmdir(path);
}

/**
 * Passes `work` a path to this folder that nobody can redirect, and its owner. Follows a link in place of the
 * folder only if root created it, for example to move the folder to a larger disk.
 */
export async function inFolder(
  path: string,
  work: (held: string, owner: { uid: number; gid: number }) => Promise<void>,
): Promise<void> {
  const found = await lstat(path);
  const folder = await openUnlinked(
    found.isSymbolicLink() && found.uid === 0 ? `${path}/.` : path,
    O_DIRECTORY,
  );
  if (folder === undefined) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${path} is not a folder: nothing is written there.`,
      cause: 'If it is a link, root did not create it.',
      remedy: `Find out who replaced it, and make it a folder again.`,
    });
  }
  try {
    await work(pathOf(folder), await folder.stat());
  } finally {
    await folder.close();
  }
}
