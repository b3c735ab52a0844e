import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { lstat, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Hook } from '../../../../contract/backups/hooks.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { readWithin } from '../../../util/readBounded.ts';

/** What editors and package managers leave beside a file. */
const leftover = /^[.#]|~$|\.(bak|orig|swp|dpkg-\w+|ucf-\w+|rpm(new|save|orig))$/;
const digestLength = 12;

/**
 * The hooks in this folder, and why those are not run that anyone but root could have changed. Never rejects.
 */
export async function listHooks(folder: string): Promise<Hook[]> {
  try {
    const names = (await readdir(folder)).filter((name) => !leftover.test(name)).sort();
    const { value: most } = limits.backupHooks;
    if (names.length > most) return [{ name: '*', refused: `${folder} has more than ${most} files.` }];
    const refused = await folderFlaw(await realpath(folder), true);
    return await Promise.all(
      names.map(async (name) => ({
        name,
        ...(refused === undefined ? await examine(join(folder, name)) : { refused }),
      })),
    );
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    return [{ name: '*', refused: `${folder} cannot be read: ${(error as Error).message}` }];
  }
}

async function examine(path: string): Promise<Omit<Hook, 'name'>> {
  try {
    const refused = fileFlaw(await lstat(path));
    if (refused !== undefined) return { refused };
    const content = await readWithin(path, limits.backupHook);
    return { digest: createHash('sha256').update(content).digest('hex').slice(0, digestLength) };
  } catch (error) {
    return { refused: toErrorInfo(error).message };
  }
}

function fileFlaw(file: Stats): string | undefined {
  // Its target may lie on storage that hangs, or in a folder of another user.
  if (file.isSymbolicLink()) return 'It is a link. Replace it with a script that calls the program.';
  if (!file.isFile()) return 'It is not a file.';
  if (!isOurs(file)) return 'It does not belong to root.';
  if (isOpenToOthers(file)) return 'Others than root can write to it.';
  return (file.mode & 0o100) === 0 ? 'It is not executable.' : undefined;
}

/** Whoever can write to a folder above can exchange all below it, unless the sticky bit forbids that. */
async function folderFlaw(folder: string, holdsHooks: boolean): Promise<string | undefined> {
  const found = await stat(folder);
  const isSticky = (found.mode & 0o1000) !== 0;
  if (!isOurs(found)) return `${folder} does not belong to root.`;
  if (isOpenToOthers(found) && (holdsHooks || !isSticky)) return `Others than root can write to ${folder}.`;
  return folder === dirname(folder) ? undefined : await folderFlaw(dirname(folder), false);
}

const isOurs = ({ uid }: Stats): boolean => uid === 0 || uid === process.getuid?.();
const isOpenToOthers = ({ mode }: Stats): boolean => (mode & 0o022) !== 0;
