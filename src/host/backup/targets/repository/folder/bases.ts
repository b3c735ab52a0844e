import { lstat, statfs } from 'node:fs/promises';
import pLimit from 'p-limit';
import { MinimeError } from '../../../../../contract/errors.ts';
import { stat } from '../../../../util/files.ts';
import type { ImageFile } from '../../../images/image.ts';
import { type Images, openStoredImage } from '../../../images/images.ts';
import { isCut } from '../../../images/qcow2/layout.ts';
import { presentChain } from '../../../images/qcow2/presentChain.ts';
import { RawImage } from '../../../images/rawImage.ts';
import { mustBeWhole } from '../images/hashList.ts';
import { DamagedDisk, type Reading } from '../images/readChecked.ts';
import { depthOf, reasonOf } from '../points/points.ts';
import type { NoBase, StoredDisk } from '../repository.ts';
import { isDamage } from '../trouble.ts';
import { beginDisk, type NewDisk, type NewPlace } from './newDisk.ts';

/** A whole image lets a chain that was copied from elsewhere go on with clones. */
const longestAmongClones = 30;

/**
 * Begins each disk of the last point in the new one. That may take long, so it is done before there is a snapshot. Disks
 * that are damaged are backed up from scratch. `longestChain`: how many images may build on each other.
 */
export async function basesOf(
  last: readonly StoredDisk[],
  from: Reading,
  { longestChain, ...place }: NewPlace & { longestChain: number },
): Promise<Map<string, NewDisk | NoBase>> {
  // For all disks together: otherwise each point would have one that builds on the point before, and none could be deleted.
  const longest = place.clones ? Math.min(longestChain, longestAmongClones) : longestChain;
  const isLong = last.some(({ image }) => depthOf(image) >= longest);
  const standsAlone = isLong && (await hasRoomForWhole(place.folder, last)) ? from : undefined;
  const begin = async (base: StoredDisk): Promise<NewDisk | NoBase> => {
    const why = await whyUnfit(place.images, base);
    if (why !== undefined) return { why };
    return await beginDisk(place, { target: base.target, size: base.size, base, standsAlone }).catch(
      (error: unknown) => {
        if (error instanceof DamagedDisk) return { why: reasonOf(error) };
        throw error;
      },
    );
  };
  const inTurn = pLimit(standsAlone === undefined ? 4 : 1);
  const all = last.map((disk) => inTurn(async () => [disk.target, await begin(disk)] as const));
  try {
    return new Map(await Promise.all(all));
  } catch (error) {
    await Promise.allSettled(
      all.map((each) => each.then(([, base]) => ('why' in base ? undefined : base.discard()))),
    );
    throw error;
  }
}

/** True if new whole images would leave as much room as they take. A long chain is better than no backup. */
async function hasRoomForWhole(folder: string, last: readonly StoredDisk[]): Promise<boolean> {
  let needed = 0;
  for (const { image, size } of last) {
    let taken = 0;
    for (let each: ImageFile | undefined = image; each !== undefined; each = each.backing)
      taken += 512 * ((await lstat(each.path).catch(() => undefined))?.blocks ?? 0);
    needed += Math.min(taken, size);
  }
  const { bavail, bsize } = await statfs(folder);
  return bavail * bsize > 2 * needed;
}

/** Looks at its hashes, and at whether its images are whole and open. With fingerprints, nothing else reads them. */
async function whyUnfit(images: Images, disk: StoredDisk): Promise<string | undefined> {
  let { image } = disk;
  try {
    image = await presentChain(image);
    for (let each: ImageFile | undefined = image; each !== undefined; each = each.backing) {
      if (!(await stat(each.path)).isFile()) return `${each.path} is no file`;
      if (await isShort(each, each === image ? disk.size : 0)) return `${each.path} has lost its end`;
    }
    await mustBeWhole(disk);
  } catch (error) {
    if (error instanceof MinimeError || (error as NodeJS.ErrnoException).code !== undefined)
      return reasonOf(error);
    throw error;
  }
  try {
    if (image.format === 'qcow2') await (await openStoredImage(images, image)).close();
    return undefined;
  } catch (error) {
    if (isDamage(error)) return reasonOf(error);
    throw error;
  }
}

/** `least`: the bytes that it has if it is raw. */
async function isShort({ path, format }: ImageFile, least: number): Promise<boolean> {
  const file = await RawImage.open(path, 'r');
  try {
    return format === 'raw' ? file.size < least : isCut(await file.read(0, 512), file.size);
  } finally {
    await file.close();
  }
}
