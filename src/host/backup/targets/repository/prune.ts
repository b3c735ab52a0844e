import { join } from 'node:path';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { type ClusterHosts, pointOfFile } from '../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { cannotMerge } from './mergePoint.ts';
import type { PointPlace } from './points/manifest.ts';
import {
  belowBad,
  heirsOf,
  keepMark,
  type Point,
  type Points,
  parentsOf,
  placeOfPoint,
  readKeepMark,
  restorable,
  unfinishedOf,
} from './points/points.ts';
import { type PointUse, type Repository, readNote, writable } from './repository.ts';
import { expired } from './retention.ts';

type IsSpared = (point: Point) => boolean;

/**
 * Deletes these points of a VM in this order, each by merging it into the next. Resolves with the names of those that are
 * gone. `isStillUnwanted` is asked right before each.
 */
export type Merger = (
  uuid: string,
  names: readonly string[],
  isStillUnwanted: (point: Point) => Promise<boolean>,
) => Promise<string[]>;

/**
 * The points that a job of this cluster may not delete without an admin's word: all that none of them has made. `prunesOthers`:
 * see `BackupJob`.
 */
export const notOfJobs =
  (cluster: string, prunesOthers: boolean | undefined): IsSpared =>
  ({ manifest: { madeBy } }) =>
    madeBy === undefined
      ? prunesOthers === false
      : prunesOthers !== true && (madeBy.cluster !== cluster || madeBy.retention === undefined);

/**
 * The points of one VM that the retention no longer requires (`expired`), from which no VM runs and no one
 * restores, and on which no damaged point builds: it may only be unreadable for a moment, and later points may
 * build on it. `now`: Unix milliseconds.
 */
export async function disposable(
  points: Points,
  retention: Retention,
  now: number,
  { isSpared = () => false, merges = false }: { isSpared?: IsSpared | undefined; merges?: boolean } = {},
): Promise<Point[]> {
  const { good, bad, leaving = [] } = points;
  const uses = good[0] === undefined ? [] : await writable(good[0].repository).uses();
  const used = new Set(uses.map(({ point }) => point));
  const below = new Set([
    ...bad.flatMap((point) => belowBad(points, point)),
    ...leaving.flatMap(({ manifest }) => parentsOf(manifest)),
  ]);
  const isNeeded = ({ kept, neededUntil = 0, folder, manifest }: Point): boolean =>
    kept || now < neededUntil || used.has(folder) || below.has(manifest.name);
  const whole = new Set(restorable(points).good);
  return expired(
    good.map((point) => ({
      ...point,
      isCutOff: !whole.has(point),
      kept: isNeeded(point) || isSpared(point),
      // Points that lack a disk must not displace the last ones that have it.
      damaged:
        (point.verified?.problems.length ?? 0) > 0 ||
        point.manifest.leftOut?.some(({ kind }) => kind === 'unreadable') === true,
    })),
    retention,
    undefined,
    merges,
  );
}

/**
 * Deletes the points of one VM that are no longer needed, and resolves with them. If cut short, it leaves
 * only complete points, and the next run deletes the rest. Without a `merger`, those stay on which others build.
 */
export async function prune(
  points: Points,
  retention: Retention,
  now: number,
  { isSpared, merger }: { isSpared?: IsSpared; merger?: Merger | undefined } = {},
): Promise<Point[]> {
  // Deleting many points takes minutes, in which someone may begin to restore from one.
  const isStillUnwanted = async (point: Point): Promise<boolean> => {
    const { kept, neededUntil = 0 } = readKeepMark(await markOf(point));
    return !kept && now >= neededUntil;
  };
  const unwanted = await disposable(points, retention, now, { isSpared, merges: merger !== undefined });
  const deleted = new Set<string>();
  const toMerge: string[] = [];
  for (const point of unwanted) {
    const { name } = point.manifest;
    // The oldest are merged first: the other way round, the data of each would be moved again for each older one.
    if (heirsOf(points, name).some((heir) => !deleted.has(heir))) toMerge.unshift(name);
    // It may build on the older ones, which come next.
    else if (!(await isStillUnwanted(point))) break;
    else {
      await point.repository.willDelete?.(placeOfPoint(point));
      await writable(point.repository).remove(placeOfPoint(point));
      deleted.add(name);
    }
  }
  for (const name of await finishMerges(points, merger, toMerge, isStillUnwanted)) deleted.add(name);
  return unwanted.filter(({ manifest }) => deleted.has(manifest.name));
}

/** Finishes the merges that were cut off, and then those of `more`. Resolves with the names of all that are done. */
export async function finishMerges(
  points: Points,
  merger: Merger | undefined,
  more: readonly string[] = [],
  isStillUnwanted: Parameters<Merger>[2] = async () => true,
): Promise<string[]> {
  const { good, leaving = [] } = points;
  const unfinished = unfinishedOf(points);
  const names = [
    ...leaving.flatMap((part) => (unfinished.includes(part) ? [] : part.manifest.name)),
    ...more,
  ];
  const [any] = [...good, ...leaving];
  if (merger === undefined || any === undefined || names.length === 0) return [];
  return await merger(any.manifest.vm.uuid, names, async (point) => {
    const isUsed = (await writable(point.repository).uses()).some((use) => use.point === point.folder);
    return !isUsed && (await isStillUnwanted(point));
  });
}

const markOf = (point: Point): Promise<Buffer | undefined> =>
  readNote(point.repository, placeOfPoint(point), keepMark);

/**
 * Deletes a point of a VM, even a damaged one. Rejects with `conflict` if a VM runs from it, or if another point builds
 * on it and the two cannot be merged.
 */
export async function deletePoint(
  repository: Repository,
  points: Points,
  at: PointPlace,
  merger?: Merger,
): Promise<void> {
  const { uuid, name } = at;
  const heirs = heirsOf(points, name);
  const folder = join(repository.folder, uuid, name);
  const use = (await repository.uses()).find(({ point }) => point === folder);
  if (use !== undefined) throw inUse(name, use);
  if (unfinishedOf(points).some(({ manifest }) => manifest.name === name))
    return await deleteSlices(repository, points);
  if (heirs.length === 0) {
    await repository.willDelete?.(at);
    return await repository.remove(at);
  }
  const merged = await finishMerges(points, merger, [name]);
  if (!merged.includes(name)) throw cannotMerge(name, heirs);
}

/** The latest name that these points have of their VM. */
export const vmNameOf = ({ good, bad, leaving = [] }: Points): string | undefined =>
  (good.at(-1) ?? leaving.at(-1))?.manifest.vm.name ?? bad.findLast(({ vmName }) => vmName)?.vmName;

/** Removes what a backup that is not finished has stored. */
export async function deleteSlices(repository: Repository, points: Points): Promise<void> {
  for (const slice of unfinishedOf(points).map(placeOfPoint).reverse()) {
    await repository.willDelete?.(slice);
    await repository.remove(slice);
  }
}

const inUse = (name: string, { user, mark }: PointUse): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The restore point ${name} cannot be deleted: ${user.name} still reads from it.`,
    cause:
      'The VM was started from it at once, and its disks are not copied yet, or its new definition is not saved.',
    remedy: `Wait until they are copied, which happens while the VM runs. If the VM has gone back to ESXi or was deleted, and you no longer need these disks, delete ${mark}. For a deleted VM, the cluster does that after a day.`,
  });

/** See `end-uses` in `contract/backups/backupWork.ts`. */
export async function endUsesOf(
  repository: Pick<Repository, 'uses' | 'endUse'>,
  vms: readonly string[],
  searched: ClusterHosts,
): Promise<void> {
  for (const { user, point } of await repository.uses()) {
    const { uuid, cluster } = user;
    // A host that was removed from the cluster may still run it.
    const wasSearched =
      cluster?.id === searched.id && cluster.hosts.every((host) => searched.hosts.includes(host));
    const at = pointOfFile(join(point, 'any'));
    if (vms.includes(uuid) && wasSearched && at !== undefined)
      await repository.endUse({ uuid: at.vm, name: at.point }, uuid);
  }
}

/** Keeps a point whatever the retention, or stops keeping it. */
export const keep = (point: Point, wanted: boolean): Promise<void> =>
  point.repository.note(placeOfPoint(point), keepMark, wanted ? Buffer.alloc(0) : null);

/** A restore or a copy reads a point for hours or days, and an admin may need a second attempt. */
const neededMs = 7 * 86_400_000;

/** Called before a restore, so that a backup in the meantime does not delete the point. */
export async function keepForRestore(point: Point, now: number): Promise<void> {
  await keepUntil(point, now + neededMs);
}

/**
 * Runs `work`, which reads a point, and keeps backups from deleting it meanwhile. If this program dies, the point
 * stays for a week.
 */
export async function whileKept<T>(point: Point, now: number, work: () => Promise<T>): Promise<T> {
  const end = await keepUntil(point, now + neededMs);
  try {
    return await work();
  } finally {
    await end().catch(() => undefined);
  }
}

/**
 * Resolves with what puts the former mark back: others may read the point too, and for longer. The mark is read now,
 * since an admin may have decided to keep the point after it was read. Read-only repositories can be read from too.
 */
export async function keepUntil(point: Point, until: number): Promise<() => Promise<void>> {
  const { repository } = point;
  const at = placeOfPoint(point);
  try {
    const before = await markOf(point);
    const { kept, neededUntil = 0 } = readKeepMark(before);
    if (kept || neededUntil >= until) return async () => undefined;
    const mark = Buffer.from(String(until));
    await repository.note(at, keepMark, mark);
    return async () => {
      // Someone else may have made another mark meanwhile.
      if ((await markOf(point))?.equals(mark) === true) await repository.note(at, keepMark, before ?? null);
    };
  } catch {
    return async () => undefined;
  }
}
