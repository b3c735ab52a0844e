import { MinimeError } from '../../../../../contract/errors.ts';
import { rm, stat } from '../../../../util/files.ts';
import type { ImageFile } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { copyChecked, type Reading } from '../images/readChecked.ts';
import { depthOf, reasonOf } from '../points/points.ts';
import type { NoBase, StoredDisk } from '../repository.ts';
import { hashOfFile } from './hashOfFile.ts';

/** What the last point has of a disk, from which the next one starts. */
export interface Base {
  disk: StoredDisk;
  /** The new image on top of it. To clone a disk that consists of many pieces takes a while. */
  making?: Promise<ImageFile>;
  /**
   * A complete copy of the disk in the folder of the new point, if the chain of images would become too long.
   */
  copy?: ImageFile;
}

export interface NewPlace {
  images: Images;
  folder: string;
  clones: boolean;
  /** How many images may build on each other. */
  longestChain: number;
}

/**
 * What the last point provides for each of its disks. Disks that are damaged there are backed up from
 * scratch.
 */
export async function basesOf(
  last: readonly StoredDisk[],
  from: Reading,
  place: NewPlace,
): Promise<Map<string, Base | NoBase>> {
  const bases = new Map<string, Base | NoBase>();
  for (const disk of last) {
    try {
      bases.set(disk.target, await baseOf(disk, from, place));
    } catch (error) {
      const expected = error instanceof MinimeError || (error as NodeJS.ErrnoException).code !== undefined;
      if (!expected || from.signal.aborted) {
        await Promise.allSettled(
          [...bases.values()].map(async (base) => 'making' in base && (await base.making)),
        );
        throw error;
      }
      bases.set(disk.target, { why: reasonOf(error) });
    }
  }
  return bases;
}

async function baseOf(
  disk: StoredDisk,
  from: Reading,
  { images, folder, clones, longestChain }: NewPlace,
): Promise<Base | NoBase> {
  const { target: name, size, image, hashes } = disk;
  for (let each: ImageFile | undefined = image; each !== undefined; each = each.backing) {
    if (!(await stat(each.path)).isFile()) return { why: `${each.path} is no file` };
  }
  if (depthOf(image) < longestChain) {
    const making = images.make({ folder, name, size, clones }, image);
    // Whoever needs the image gets the error.
    const made = making.catch(() => undefined);
    try {
      await mustBeWhole(hashes);
      return { disk, making };
    } catch (error) {
      const { path } = (await made) ?? {};
      if (path !== undefined) await rm(path, { force: true });
      throw error;
    }
  }
  await mustBeWhole(hashes);
  const copy = await images.make({ folder, name, size, clones }, undefined);
  try {
    await copyChecked(from, disk, { images, to: copy });
  } catch (error) {
    await rm(copy.path, { force: true });
    throw error;
  }
  return { disk, copy };
}

async function mustBeWhole({ path, sha256 }: StoredDisk['hashes']): Promise<void> {
  if ((await hashOfFile(path)) !== sha256)
    throw new MinimeError({ kind: 'storage', message: `${path} is damaged` });
}
