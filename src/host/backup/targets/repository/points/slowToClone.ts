import type { Manifest } from './manifest.ts';

/** Each adds up to two extents, and XFS clones 70,000 extents a second. */
const manyChanges = 8192;

/** True if the latest of these points, oldest first, probably has an image that takes long to clone. Pure. */
export function isSlowToClone(manifests: readonly Pick<Manifest, 'number' | 'disks'>[]): boolean {
  const { number: latest = 0, disks = [] } = manifests.at(-1) ?? {};
  return disks.some(({ target, image, origin = 1 }) => {
    // Those that the retention has left stand for all.
    const since = manifests.filter(({ number }) => number > origin);
    const changed = since
      .flatMap((each) => each.disks.find((disk) => disk.target === target)?.changed ?? [])
      .reduce((sum, blocks) => sum + blocks, 0);
    return image.format === 'raw' && changed * (latest - origin) > manyChanges * since.length;
  });
}
