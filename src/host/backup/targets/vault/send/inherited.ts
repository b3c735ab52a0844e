import pMap from 'p-map';
import { blockBytes, hashBytes, type Range, union } from '../../../images/blocks.ts';
import { hashKindOf, type ManifestDisk } from '../../repository/points/manifest.ts';
import { isDamage } from '../../repository/trouble.ts';
import type { Sealed } from '../catalog/chains.ts';
import { isOfHashes, type Layer, layersOfDisk, type Needed, type StoredPart } from '../catalog/layers.ts';

/** The point on which a new one builds. */
export interface BasePoint {
  seal: Sealed;
  chain: readonly Sealed[];
  needed: Needed;
  /** The keys of objects that are gone or damaged. */
  lost: ReadonlySet<string>;
}

/** A part of an earlier point, and what the new point makes of it. */
export interface InheritedPart {
  part: StoredPart;
  /** True if the new point does not need it. */
  isDropped: boolean;
  /** Before this byte of its file, all that it still held was sent again. */
  moved: number;
}

/** What a disk of a new point takes over from its base. */
export interface Inherited {
  /** The disk in the base. */
  last: ManifestDisk;
  /** The layers are in order. They include the parts dropped earlier, since an index names a part. */
  layers: { layer: Layer; parts: InheritedPart[] }[];
  /** The blocks whose data or hashes were in lost parts. They are sent whole, whether they have changed or not. */
  mended: Record<'data' | 'hashes', Range[]>;
}

/** Undefined if the disk must be sent whole. */
export async function inherit(
  base: BasePoint | undefined,
  disk: ManifestDisk,
): Promise<Inherited | undefined> {
  const last = base?.seal.manifest?.disks.find(({ target }) => target === disk.target);
  if (base === undefined || last?.size !== disk.size || hashKindOf(last) !== hashKindOf(disk))
    return undefined;
  const load = async (layer: Layer): Promise<Inherited['layers'][number]> => ({
    layer,
    parts: (await layer.load()).map((part, index) => ({
      part,
      isDropped: !layer.isUsed(index),
      moved: layer.list?.moved?.[index] ?? 0,
    })),
  });
  try {
    const all = layersOfDisk(base.chain, base.needed, disk.target);
    if (all.some(({ object }) => base.lost.has(object.key))) return undefined;
    const layers = await pMap(all, load, { concurrency: 8 });
    const lost = stillUsed({ layers }).filter(({ part }) => base.lost.has(part.key));
    for (const each of lost) each.isDropped = true;
    const mended = { data: blocksOf(lost, false), hashes: blocksOf(lost, true) };
    // The old parts would stay beside what is sent again.
    const isMostlyLost =
      2 * blockBytes * mended.data.reduce((sum, { start, end }) => sum + end - start, 0) > disk.size;
    return isMostlyLost ? undefined : { last, layers, mended };
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

export const stillUsed = ({ layers }: Pick<Inherited, 'layers'>): InheritedPart[] =>
  layers.flatMap(({ parts }) => parts.filter(({ isDropped }) => !isDropped));

function blocksOf(parts: readonly InheritedPart[], areHashes: boolean): Range[] {
  const unit = areHashes ? hashBytes : blockBytes;
  return union(
    parts
      .filter(({ part }) => isOfHashes(part) === areHashes)
      .map(({ part: { start, end } }) => ({ start: Math.floor(start / unit), end: Math.ceil(end / unit) })),
  );
}
