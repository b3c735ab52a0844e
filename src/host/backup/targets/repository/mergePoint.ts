import pMap from 'p-map';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { isMissing } from '../../../util/filesIfThere.ts';
import type { SigningKeys } from './key.ts';
import type { Manifest } from './points/manifest.ts';
import { heirsOf, type Point, type Points, placeOfPoint, pointsBelow, storedDisk } from './points/points.ts';
import { revise } from './points/revise.ts';
import type { MergeOptions, Merging, Repository } from './repository.ts';

export interface MergePlace {
  repository: Repository;
  merging: Merging;
  keys: SigningKeys;
}

/**
 * Deletes a point on which another may build, by merging the two. No other point changes its content at any moment, and
 * after an interruption another call goes on. `points`: read in the turn of the caller as the only writer of this VM.
 */
export async function mergePoint(
  place: MergePlace,
  points: Points,
  point: Point,
  options: MergeOptions,
): Promise<void> {
  const { name, number } = point.manifest;
  const heirs = heirsOf(points, name);
  const heir = points.good.find(({ manifest }) => manifest.name === heirs[0]);
  if (heirs.length > (heir === undefined ? 0 : 1)) throw cannotMerge(name, heirs);
  const disks = heir?.manifest.disks.filter(({ image }) => image.parent === name) ?? [];
  const stored = heir === undefined ? [] : disks.map((disk) => storedDisk(points.good, heir, disk));
  await place.repository.willDelete?.(placeOfPoint(point));
  const { nowRaw } = await place.merging.fold(placeOfPoint(point), stored, options);
  const later = points.good.filter(({ manifest }) => manifest.number > number);
  const forget = (each: Point) => (manifest: Manifest) => {
    // A disk that the heir lacks may have led to points that nothing needs any more.
    if (manifest.needs?.includes(name) === true)
      manifest.needs = pointsBelow(points.good, each).filter((other) => other !== name);
    forgetParent(manifest, point.manifest, nowRaw);
  };
  await pMap(later, (each) => revise(place, placeOfPoint(each), forget(each)), {
    concurrency: limits.pointsAtOnce.value,
    stopOnError: false,
  }).catch((error: AggregateError) => Promise.reject(error.errors[0]));
  await place.repository.remove(placeOfPoint(point));
}

/**
 * Moves the images of a slice together with those of the next. So the data of each is moved once: merging the last slice
 * first would move it again for each earlier one. `mergePoint` then only has to remove their folders.
 */
export async function foldSlice(
  { merging }: MergePlace,
  points: Points,
  name: string,
  options: MergeOptions,
): Promise<void> {
  const all = [...points.good, ...(points.leaving ?? [])];
  const [heirs, point] = [heirsOf(points, name), all.find(({ manifest }) => manifest.name === name)];
  const heir = points.leaving?.find(({ manifest }) => manifest.name === heirs[0]);
  if (point === undefined || heir === undefined || heirs.length > 1) return;
  // The next slice would become raw too, which its manifest could not tell.
  if (point.manifest.disks.some(({ image }) => image.format === 'raw')) return;
  const stored = heir.manifest.disks.flatMap((disk) =>
    disk.image.parent === name ? storedDisk(all, heir, disk) : [],
  );
  await merging.fold(placeOfPoint(point), stored, options).catch((error: unknown) => {
    // An earlier call has moved the images of the next slice on already.
    if (!isMissing(error)) throw error;
  });
}

/** Edits the manifest of a later point. `nowRaw`: the disks of the heir that have become raw images. */
function forgetParent(manifest: Manifest, deleted: Manifest, nowRaw: readonly string[]): void {
  for (const { target, image } of manifest.disks) {
    if (image.parent !== deleted.name) continue;
    image.parent = deleted.disks.find((disk) => disk.target === target)?.image.parent ?? null;
    if (nowRaw.includes(target)) Object.assign(image, { file: `${target}.raw`, format: 'raw', parent: null });
  }
}

export const cannotMerge = (name: string, heirs: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The restore point ${name} cannot be deleted: ${heirs.join(' and ')} ${heirs.length === 1 ? 'builds' : 'build'} on it.`,
    cause:
      'Later points hold only what changed. A point can be merged into the next only if that is the only one, is not damaged, and is signed by this cluster or host. A repository on another machine needs this release there.',
    remedy: 'Delete the later ones first.',
  });
