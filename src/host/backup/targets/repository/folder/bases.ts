import { MinimeError } from '../../../../../contract/errors.ts';
import { rm, stat } from '../../../../util/files.ts';
import type { ImageFile } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { mustBeWhole } from '../images/hashList.ts';
import { copyChecked, type Reading } from '../images/readChecked.ts';
import { depthOf, reasonOf } from '../points/points.ts';
import type { NoBase, StoredDisk } from '../repository.ts';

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
  // For all disks together: otherwise each point would have one that builds on the point before, and none could be deleted.
  const beginsChain = last.some(({ image }) => depthOf(image) >= place.longestChain);
  for (const disk of last) {
    try {
      bases.set(disk.target, await baseOf(disk, from, place, beginsChain));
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
  { images, folder, clones }: NewPlace,
  beginsChain: boolean,
): Promise<Base | NoBase> {
  const { target: name, size, image } = disk;
  for (let each: ImageFile | undefined = image; each !== undefined; each = each.backing) {
    if (!(await stat(each.path)).isFile()) return { why: `${each.path} is no file` };
  }
  if (!beginsChain) {
    const making = images.make({ folder, name, size, clones }, image);
    // Whoever needs the image gets the error.
    const made = making.catch(() => undefined);
    try {
      await mustBeWhole(disk);
      return { disk, making };
    } catch (error) {
      const { path } = (await made) ?? {};
      if (path !== undefined) await rm(path, { force: true });
      throw error;
    }
  }
  await mustBeWhole(disk);
  const copy = await images.make({ folder, name, size, clones }, undefined);
  try {
    await copyChecked(from, disk, { images, to: copy });
  } catch (error) {
    await rm(copy.path, { force: true });
    throw error;
  }
  return { disk, copy };
}
