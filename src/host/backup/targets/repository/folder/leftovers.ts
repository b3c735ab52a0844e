import { randomBytes } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { rename, rm } from '../../../../util/files.ts';
import { isMissing, namesIn } from '../../../../util/filesIfThere.ts';
import { removeCaches } from '../images/fingerprintCache.ts';

const making = '.new-';
const removed = '.removed-';
const unique = (): string => randomBytes(4).toString('hex');

/** Folder in which a point is made. Its name is unique to this run. */
export const newFolder = (home: string): string => join(home, `${making}${unique()}`);

/** For the clones of the point in `folder` (`nextImages.ts`). Earlier releases, and admins' copies, take it for a leftover. */
export const nextFolder = (folder: string): string =>
  join(dirname(folder), `${making}after-${basename(folder)}`);

/**
 * Removes a folder, if it is there. It is renamed first, so that if this is cut short, no one mistakes the rest for a
 * restore point, and no run can publish it as one.
 */
export async function removeFolder(folder: string): Promise<void> {
  const aside = join(dirname(folder), `${removed}${unique()}`);
  try {
    await rename(folder, aside);
  } catch (error) {
    if (isMissing(error)) return;
    throw error;
  }
  await removeAside(aside);
}

/** Removes a point, finished or not. The caches of a VM go with its last one. */
export async function removePoint(folder: string): Promise<void> {
  await removeFolder(folder);
  await removeFolder(nextFolder(folder));
  const home = dirname(folder);
  if ((await namesIn(home)).every((name) => name.startsWith('.'))) await removeCaches(home, []);
}

/**
 * Removes what interrupted runs left in the folder of a VM. If such a run is in fact still active on another
 * host, it can no longer publish its point.
 */
export async function removeLeftovers(home: string, except?: string): Promise<void> {
  for (const name of await namesIn(home)) {
    if (name.startsWith(making) && join(home, name) !== except) await removeFolder(join(home, name));
    if (name.startsWith(removed)) await removeAside(join(home, name));
  }
}

/** On NFS, a file stays as long as a program of this host has it open, even a dying one. The next run removes it. */
async function removeAside(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EBUSY' && error.code !== 'ENOTEMPTY') throw error;
  });
}
