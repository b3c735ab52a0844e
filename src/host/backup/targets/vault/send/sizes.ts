import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits, shownLimit } from '../../../../../contract/limits.ts';
import { MiB } from '../../../../../util/units.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { blockBytes } from '../../../images/blocks.ts';
import { pageBlocks, usedPages } from '../../repository/images/hashList.ts';
import type { Manifest, ManifestDisk } from '../../repository/points/manifest.ts';
import type { Seal } from '../format/seal.ts';
import type { BasePoint } from './inherited.ts';

/**
 * What a seal may need for a list that takes the place of a seal of format 1, and for all else but its manifest, its files and
 * the lists of its base: new lists, the parts that it drops, and the fingerprints of others.
 */
const bytesOfList = 2048;
const spareBytes = 4 * MiB;
/** The point of a list takes this much room in `uses`. */
const bytesOfUse = 40;

/** No less than the disk has: each GiB counts that is not all zeros. */
export const dataBytesOf = (disk: ManifestDisk): number =>
  Math.min(disk.size, usedPages(disk).length * pageBlocks * blockBytes);

/** Throws `unsupported` for a point that could not be sealed. It is asked before any part is sent, and locked. */
export function mustFit(manifest: Manifest, files: Seal['files'], base: BasePoint | undefined): void {
  const data = manifest.disks.reduce((sum, disk) => sum + dataBytesOf(disk), 0);
  const tooLarge = (cause: string, remedy: string): MinimeError =>
    new MinimeError({
      kind: 'unsupported',
      message: `The restore point ${manifest.name} of ${manifest.vm.name} is too large for a vault. Nothing of it was sent.`,
      cause,
      remedy,
    });
  if (data > limits.vaultCopy.value)
    throw tooLarge(
      `Its disks hold up to ${formatBytes(data)}, and one copy takes ${shownLimit(limits.vaultCopy)}.`,
      'Back up its disks to separate repositories, and copy these to separate vaults.',
    );
  const lists = (base?.needed.layers ?? []).reduce(
    (sum, { list }) => sum + (list === undefined ? bytesOfList : JSON.stringify(list).length + bytesOfUse),
    0,
  );
  const seal = JSON.stringify([manifest, files]).length + lists + spareBytes;
  if (seal > limits.vaultSeal.value)
    throw tooLarge(
      `With its definition, firmware state and media, its seal would have more than ${shownLimit(limits.vaultSeal)}.`,
      'Leave its media out of the backup, and copy its next restore point.',
    );
}

/** A quarter of what is free where this folder is, or will be. */
export async function roomForParts(folder: string): Promise<number> {
  try {
    const { bavail, bsize } = await statfs(folder);
    return (bavail * bsize) / 4;
  } catch {
    return folder === dirname(folder) ? 0 : await roomForParts(dirname(folder));
  }
}
