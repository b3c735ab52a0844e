import { join } from 'node:path';
import pMap from 'p-map';
import { type SealView } from '../../../../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import { NewerError } from '../../../../../contract/stored/stored.ts';
import { pathOfError } from '../../../../util/pathOfError.ts';
import type { ImageFile } from '../../../images/image.ts';
import type { SigningKeys } from '../key.ts';
import {
  type Note,
  partManifest,
  type ReadableRepository,
  readNote,
  type StoredDisk,
} from '../repository.ts';
import { isDamage, isLost } from '../trouble.ts';
import { type Manifest, type ManifestDisk, type PointPlace, readManifest, sha256 } from './manifest.ts';
import { readVerified, type Verified } from './verified.ts';

/**
 * A restore point whose manifest is valid. Its images are checked against the manifest when they are read.
 */
export interface Point {
  repository: ReadableRepository;
  /** On the machine where the repository is. */
  folder: string;
  manifest: Manifest;
  /** True if an admin wants to keep it, whatever the retention. */
  kept: boolean;
  /** The same, but only until this time (Unix milliseconds): someone is reading it. */
  neededUntil?: number;
  /** Absent if it was never verified. */
  verified?: Verified | undefined;
  /** Only in a vault. */
  seal?: SealView | undefined;
  /** See `Points`. Its images may build on theirs. */
  leaving?: readonly Point[];
}

/** A file with this name in the folder of a point marks it as kept: until the time that it names, if any. */
export const keepMark = 'keep' satisfies Note;

/** What the content of that file says. Undefined if there is none. */
export function readKeepMark(mark: Buffer | undefined): Pick<Point, 'kept' | 'neededUntil'> {
  const until = Number(mark?.toString()) || 0;
  return until === 0 ? { kept: mark !== undefined } : { kept: false, neededUntil: until };
}

export interface BadPoint {
  uuid: string;
  name: string;
  problem: string;
  remedy?: string | undefined;
  /** From its manifest, even though that is not trusted; 0 if it cannot be read. */
  number: number;
  /** Names of the points that it builds on, also from its manifest. Absent if that cannot be read. */
  parents?: readonly string[];
  /** The name of its VM, also from its manifest. */
  vmName?: string;
  /** Set if a newer release wrote it. */
  isNewer?: true;
}

export interface Points {
  /** Oldest first. */
  good: Point[];
  bad: BadPoint[];
  /**
   * Deleted points and slices of a long backup, which are not yet merged into the point that builds on them. Oldest first.
   * Absent if there are none.
   */
  leaving?: Point[];
}

export const placeOfPoint = ({ manifest: { vm, name } }: Point): PointPlace => ({ uuid: vm.uuid, name });

/** Without `keys` any signature is accepted. Rejects if the point cannot be read or trusted. */
export async function readPoint(
  repository: ReadableRepository,
  at: PointPlace,
  keys: SigningKeys | undefined,
): Promise<Point> {
  // A merge may have replaced the manifest and its signature between the reads of the two.
  return await readOnce(repository, at, keys).catch((error: unknown) =>
    keys !== undefined && isDamage(error) && error instanceof MinimeError
      ? readOnce(repository, at, keys)
      : Promise.reject(error),
  );
}

async function readOnce(
  repository: ReadableRepository,
  at: PointPlace,
  keys: SigningKeys | undefined,
): Promise<Point> {
  const reads = [
    repository.read(at, 'manifest.json'),
    keys === undefined ? Promise.resolve('') : repository.read(at, 'manifest.hmac'),
    readNote(repository, at, keepMark),
    readVerified(repository, at),
  ] as const;
  // If one fails at once, the others must not go on beside those of the next points.
  await Promise.allSettled(reads);
  const [bytes, signature, mark, verified] = await Promise.all(reads);
  const manifest = readManifest(bytes, signature.toString(), keys, at);
  if (manifest.slices !== undefined)
    throw damaged(at.name, 'The manifest', 'it belongs to an unfinished backup');
  return {
    repository,
    folder: join(repository.folder, at.uuid, at.name),
    ...readKeepMark(mark),
    manifest,
    verified,
    seal: await repository.sealOf?.(at),
  };
}

/**
 * Undefined unless the folder is only a part of later points. It needs no signature: it only tells where to look for data that is compared
 * with the hashes of a later point.
 */
export async function readLeaving(
  repository: ReadableRepository,
  at: PointPlace,
): Promise<Point | undefined> {
  try {
    const manifest = readManifest(await repository.read(at, partManifest), '', undefined, at);
    return { repository, folder: join(repository.folder, at.uuid, at.name), manifest, kept: false };
  } catch (error) {
    if (isLost(error)) throw error;
    return undefined;
  }
}

/** True if the point is gone, or about to go. */
export const isDeleted = async (repository: ReadableRepository, at: PointPlace): Promise<boolean> =>
  !(await repository.pointNames(at.uuid)).includes(at.name) ||
  (await readLeaving(repository, at)) !== undefined;

/** All points of a VM; without `keys`, whoever signed them. A damaged point does not hide the others. */
export async function pointsOf(
  repository: ReadableRepository,
  uuid: string,
  keys: SigningKeys | undefined,
): Promise<Points> {
  for (let names = await repository.pointNames(uuid); ;) {
    const points = await readAll(repository, { uuid, names }, keys);
    if (points.bad.length === 0) return points;
    // One that was merged meanwhile seems damaged, and so would the next, if that was read before.
    const [before, now] = [names, await repository.pointNames(uuid)];
    if (points.bad.every(({ name }) => now.includes(name))) return points;
    names = before.filter((name) => now.includes(name));
  }
}

async function readAll(
  repository: ReadableRepository,
  { uuid, names }: { uuid: string; names: readonly string[] },
  keys: SigningKeys | undefined,
): Promise<Points> {
  const points: Points = { good: [], bad: [] };
  const leaving: Point[] = [];
  const read = async (name: string): Promise<void> => {
    try {
      points.good.push(await readPoint(repository, { uuid, name }, keys));
    } catch (error) {
      if (isLost(error)) throw error;
      const deleted = await readLeaving(repository, { uuid, name });
      if (deleted !== undefined) return void leaving.push(deleted);
      const untrusted = await readPoint(repository, { uuid, name }, undefined).then(
        ({ manifest }) => ({
          number: manifest.number,
          parents: parentsOf(manifest),
          vmName: manifest.vm.name,
        }),
        () => ({ number: 0, ...(error instanceof NewerError ? { isNewer: true as const } : {}) }),
      );
      const remedy = error instanceof MinimeError ? error.info.remedy : undefined;
      points.bad.push({ uuid, name, problem: reasonOf(error), remedy, ...untrusted });
    }
  };
  await pMap(names, read, { concurrency: limits.pointsAtOnce.value });
  for (const each of [points.good, leaving])
    each.sort((one, other) => one.manifest.number - other.manifest.number);
  points.bad.sort((one, other) => (one.name < other.name ? -1 : 1));
  if (leaving.length === 0) return points;
  return { ...points, good: points.good.map((point) => ({ ...point, leaving })), leaving };
}

/**
 * Names of the points on which a damaged one builds. If it cannot tell, that is at most the latest readable one
 * before it. One of a newer release may build on any.
 */
export function belowBad(
  { good, leaving = [] }: Points,
  { name, parents, isNewer }: BadPoint,
): readonly string[] {
  const names = [...good, ...leaving].map(({ manifest }) => manifest.name).sort();
  const earlier = names.filter((each) => each < name);
  return parents ?? (isNewer ? earlier : earlier.slice(-1));
}

/** The slices of a backup that has not ended yet, oldest first. */
export const unfinishedOf = ({ good, leaving = [] }: Points): Point[] =>
  leaving.filter(
    ({ manifest }) => manifest.slices !== undefined && manifest.number > (good.at(-1)?.manifest.number ?? 0),
  );

/** Names of the points that build directly on this one, or may. */
export const heirsOf = (points: Points, name: string): string[] => [
  ...[...points.good, ...(points.leaving ?? [])].flatMap(({ manifest }) =>
    parentsOf(manifest).includes(name) ? [manifest.name] : [],
  ),
  ...points.bad.filter((point) => belowBad(points, point).includes(name)).map((point) => point.name),
];

/** Names of the points that a point builds on directly. */
export const parentsOf = ({ disks }: Pick<Manifest, 'disks'>): string[] =>
  disks.flatMap(({ image }) => (image.parent === null ? [] : [image.parent]));

/** Names of all points on whose images this one builds, as far as they can be followed. Oldest first. */
export function pointsBelow(
  points: readonly Point[],
  point: Pick<Point, 'leaving'> & { manifest: Pick<Manifest, 'disks'> },
): string[] {
  const byName = new Map(
    [...points, ...(point.leaving ?? [])].map(({ manifest }) => [manifest.name, manifest]),
  );
  const found = new Set<string>();
  for (const { target, image } of point.manifest.disks) {
    const seen = new Set<string>();
    for (let name = image.parent; name !== null && !seen.has(name);) {
      seen.add(name);
      found.add(name);
      name = byName.get(name)?.disks.find((disk) => disk.target === target)?.image.parent ?? null;
    }
  }
  return [...found].sort();
}

/** Throws `storage` if a point that the disk builds on is missing or damaged. */
export function storedDisk(points: readonly Point[], point: Point, disk: ManifestDisk): StoredDisk {
  const { file, ...sums } = disk.hashes;
  return {
    point: point.manifest.name,
    target: disk.target,
    size: disk.size,
    image: imageOf(points, point, disk),
    hashes: { path: join(point.folder, file), ...sums },
  };
}

/**
 * The image of a disk, with those it builds on. Throws `storage` if one of their points is missing or
 * damaged.
 */
export const imageOf = (points: readonly Point[], point: Point, disk: ManifestDisk): ImageFile =>
  imageAmong([...points, ...(point.leaving ?? [])], point, disk, point.manifest.name);

/** `top`: the name of the point that is to be read. */
function imageAmong(points: readonly Point[], point: Point, disk: ManifestDisk, top: string): ImageFile {
  const { file, format, parent } = disk.image;
  const path = join(point.folder, file);
  if (parent === null) return { path, format };
  const below = points.find(({ manifest }) => manifest.name === parent);
  const belowDisk = below?.manifest.disks.find(({ target }) => target === disk.target);
  // Numbers must decrease from point to parent, so the recursion ends.
  if (below === undefined || belowDisk === undefined || below.manifest.number >= point.manifest.number) {
    throw new MinimeError({
      kind: 'storage',
      message: `The restore point ${top} builds on ${parent}, which is missing or damaged.`,
      remedy: 'Restore an earlier point, or bring that folder back from a copy of the repository.',
    });
  }
  return { path, format, backing: imageAmong(points, below, belowDisk, top) };
}

/** Counts a point as bad if one that it builds on is missing or damaged: it cannot be restored. */
export function restorable({ good, bad, ...others }: Points): Points {
  const points: Points = { good: [], bad: [...bad], ...others };
  for (const point of good) {
    const { vm, name, number, disks } = point.manifest;
    try {
      for (const disk of disks) imageOf(good, point, disk);
      points.good.push(point);
    } catch (error) {
      const { message: problem, remedy } = toErrorInfo(error);
      points.bad.push({ uuid: vm.uuid, vmName: vm.name, name, number, problem, remedy });
    }
  }
  points.bad.sort((one, other) => (one.name < other.name ? -1 : 1));
  return points;
}

export const depthOf = (image: ImageFile): number =>
  image.backing === undefined ? 1 : 1 + depthOf(image.backing);

/** Reads a small file of a point. Throws `storage` unless it is the one that was written. */
export async function readPointFile(point: Point, path: string, expected: string): Promise<Buffer> {
  const { name } = point.manifest;
  const bytes = await point.repository.read(placeOfPoint(point), path).catch(async (error: unknown) => {
    if (!isDamage(error)) throw error;
    if (!(await isDeleted(point.repository, placeOfPoint(point)))) throw damaged(name, path, reasonOf(error));
    throw new MinimeError({
      kind: 'not-found',
      message: `There is no restore point ${name} of this VM any more.`,
      cause: 'It was deleted a moment ago, by the retention of a job or by an admin.',
      remedy: 'Choose another one.',
    });
  });
  if (sha256(bytes) !== expected) throw damaged(name, path, 'it is not what was written there');
  return bytes;
}

/** The files of the VM's definition. Throws `storage` unless they are what was written. */
export async function pointFiles(point: Point): Promise<{ path: string; bytes: Buffer }[]> {
  const files = [];
  for (const { path, sha256: expected } of point.manifest.files)
    files.push({ path, bytes: await readPointFile(point, path, expected) });
  return files;
}

/** `point`: its name. */
export const damaged = (point: string, what: string, why: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${what} of the restore point ${point} is damaged: ${why}.`,
    remedy:
      'Restore another point. "vmcl backup verify" shows which are good, and a backup with --full reuses nothing of them.',
  });

/** Why a file of a point cannot be read. */
export function reasonOf(error: unknown): string {
  if (error instanceof MinimeError) return error.info.message;
  const { code, message } = error as NodeJS.ErrnoException;
  const path = pathOfError(error) ?? 'a file';
  if (code === 'ENOENT') return `${path} is missing`;
  if (code === 'ELOOP') return `${path} is a link, which Minime never makes there`;
  return message;
}
