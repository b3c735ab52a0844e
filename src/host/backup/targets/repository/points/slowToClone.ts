import type { Manifest, ManifestDisk } from './manifest.ts';

/** Each adds up to two extents, and XFS clones 70,000 extents a second. */
const manyChanges = 8192;

/** Oldest first. */
type Chain = readonly Pick<Manifest, 'number' | 'disks'>[];

/** True if the latest of these points probably has an image that takes long to clone. */
export const isSlowToClone = (chain: Chain): boolean =>
  (chain.at(-1)?.disks ?? []).some(
    ({ target, image }) => image.format === 'raw' && changedSinceOrigin(chain, target) > manyChanges,
  );

export const changedIn = (disk: ManifestDisk | undefined): number =>
  (disk?.changed ?? []).reduce((sum, blocks) => sum + blocks, 0);

/** That field of the latest point. If an earlier release made it, the points that the retention has left stand for all. */
export function changedSinceOrigin(chain: Chain, target: string): number {
  const diskOf = (point?: Chain[number]): ManifestDisk | undefined =>
    point?.disks.find((disk) => disk.target === target);
  const { origin = 1, changedSinceOrigin: known } = diskOf(chain.at(-1)) ?? {};
  if (known !== undefined) return known;
  const since = chain.filter(({ number }) => number > origin);
  const mean = since.reduce((sum, point) => sum + changedIn(diskOf(point)) / since.length, 0);
  return Math.round(mean * ((since.at(-1)?.number ?? origin) - origin));
}
