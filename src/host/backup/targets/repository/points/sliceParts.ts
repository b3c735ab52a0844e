import type { SigningKeys } from '../key.ts';
import { partManifest } from '../repository.ts';
import { isLost } from '../trouble.ts';
import { type Manifest, type ManifestDisk, readManifest } from './manifest.ts';
import { type Point, type Points, placeOfPoint, unfinishedOf } from './points.ts';

/** The last slice of a backup that has not ended. Undefined unless it has our signature, since its hashes will be believed. */
export async function trustedSlice(points: Points, keys: SigningKeys): Promise<Point | undefined> {
  const slice = unfinishedOf(points).at(-1);
  if (slice === undefined) return undefined;
  const [{ repository }, at] = [slice, placeOfPoint(slice)];
  try {
    const [bytes, signature] = [
      await repository.read(at, partManifest),
      await repository.read(at, 'manifest.hmac'),
    ];
    const manifest = readManifest(bytes, signature.toString(), keys, at);
    return { ...slice, manifest, leaving: points.leaving ?? [] };
  } catch (error) {
    if (isLost(error)) throw error;
    return undefined;
  }
}

/** Adds what the earlier slices have stored, since to the admin they are all one backup. */
export function withSlices(disk: ManifestDisk, slice: Manifest | undefined): ManifestDisk {
  const before = slice?.disks.find(({ target, size }) => target === disk.target && size === disk.size);
  if (before === undefined) return disk;
  return {
    ...disk,
    read: disk.read.what === 'all' ? disk.read : before.read,
    stored: disk.stored + before.stored,
    takes: (disk.takes ?? disk.stored) + (before.takes ?? before.stored),
    changed: disk.changed.map((blocks, part) => blocks + (before.changed[part] ?? 0)),
  };
}
