// Each scattered change splits a clone into more extents, so cloning takes longer with every point. It need not wait for
// the next backup. Like the fingerprints, these files only save time.
import { randomUUID } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { mkdir, rename, rm } from '../../../../util/files.ts';
import { namesIn } from '../../../../util/filesIfThere.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import type { ImageFile } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import type { StoredDisk } from '../repository.ts';
import { nextFolder, removeFolder } from './leftovers.ts';

/** Clones the raw images of a point for the one after it. */
export async function cloneAhead(images: Images, disks: readonly StoredDisk[]): Promise<void> {
  const raw = disks.filter(({ image }) => image.format === 'raw');
  if (raw[0] === undefined) return;
  const folder = nextFolderOf(raw[0]);
  await removeFolder(folder);
  // First, so that whoever deletes the point from now on deletes this too.
  await mkdir(folder, { mode: 0o700 });
  try {
    await images.prepare(folder);
    for (const disk of raw) await clone(images, disk, folder);
  } catch (error) {
    await removeFolder(folder);
    throw error;
  }
}

async function clone(images: Images, disk: StoredDisk, folder: string): Promise<void> {
  const before = await stateOf(disk.image.path);
  const { path, format } = await images.make(
    // Another host may replace the folder meanwhile, and clone too.
    { folder, name: `.${randomUUID()}`, size: disk.size, clones: true },
    disk.image,
  );
  if (format !== 'raw') return await rm(path);
  const file = await openRegular(path, 'r+');
  try {
    // After a power cut, a file with the final name must be complete.
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(path, join(folder, nameOf(disk, before, await stateOf(path))));
}

/** Moves the clone of `base` into the folder of a new point. Undefined if there is none that is sure to equal it. */
export async function takeClone(base: StoredDisk, into: string): Promise<ImageFile | undefined> {
  const [folder, path] = [nextFolderOf(base), join(into, basename(base.image.path))];
  try {
    const name = (await namesIn(folder)).find((each) => each.startsWith(`${base.target}_`));
    if (name === undefined || base.image.format !== 'raw') return undefined;
    await rename(join(folder, name), path);
    const [original, own] = await Promise.all([stateOf(base.image.path), stateOf(path)]);
    // A hard link is part of someone's copy of the repository, which must not change.
    if (own.isFile() && own.nlink === 1n && name === nameOf(base, original, own))
      return { path, format: 'raw' };
  } catch {
    // The caller clones, and reports what is wrong with the repository.
  }
  await rm(path, { recursive: true, force: true });
  return undefined;
}

export const nextFolderOf = ({ image }: StoredDisk): string => nextFolder(dirname(image.path));

const stateOf = (path: string): Promise<BigIntStats> => lstat(path, { bigint: true });

/** No longer fits once either file was written to, replaced or copied. Renaming changes the ctime of the clone. */
const nameOf = ({ target }: StoredDisk, original: BigIntStats, own: BigIntStats): string =>
  [target, original.ino, original.ctimeNs, own.ino, own.mtimeNs, own.size].join('_');
