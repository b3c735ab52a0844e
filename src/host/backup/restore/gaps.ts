import { type DiskGaps, mostGapRanges } from '../../../contract/backups/diskGaps.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { count, formatBytes } from '../../../util/words.ts';
import { blockBytes, blockCount, type Range } from '../images/blocks.ts';
import type { JobTarget } from '../images/jobs/job.ts';
import {
  DamagedDisk,
  type PastDamage,
  readChecked,
  type Source,
} from '../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../targets/repository/points/manifest.ts';
import { storedDisk } from '../targets/repository/points/points.ts';
import type { StoredDisk } from '../targets/repository/repository.ts';

/** Collects what a restore that goes on past damage leaves out. A disk may be read twice, and its blocks come in any order. */
export class Gaps implements PastDamage {
  readonly #disks = new Map<string, { size: number; bits: Uint8Array; isUnchecked: boolean }>();

  lacks(disk: StoredDisk, block: number): void {
    const { bits } = this.#of(disk);
    bits[block >>> 3] = (bits[block >>> 3] ?? 0) | (1 << (block & 7));
  }

  isUnchecked(disk: StoredDisk): void {
    this.#of(disk).isUnchecked = true;
  }

  /** Undefined if nothing is lacking. */
  found(): DiskGaps[] | undefined {
    const all = [...this.#disks].map(([target, { size, bits, isUnchecked }]) => {
      const gaps: DiskGaps = { target, bytes: 0, ranges: [], count: 0, isUnchecked };
      let last: Range | undefined;
      for (let block = 0; block < blockCount(size); block++) {
        if (((bits[block >>> 3] ?? 0) & (1 << (block & 7))) === 0) continue;
        const [start, end] = [block * blockBytes, Math.min(size, (block + 1) * blockBytes)];
        gaps.bytes += end - start;
        if (last?.end === start) last.end = end;
        else {
          last = { start, end };
          if (++gaps.count <= mostGapRanges) gaps.ranges.push(last);
        }
      }
      return gaps;
    });
    return all.length === 0 ? undefined : all;
  }

  #of({ target, size }: StoredDisk): { bits: Uint8Array; isUnchecked: boolean } {
    const found = this.#disks.get(target) ?? {
      size,
      bits: new Uint8Array(Math.ceil(blockCount(size) / 8)),
      isUnchecked: false,
    };
    this.#disks.set(target, found);
    return found;
  }
}

const rangesInWords = 10;

export const gapsText = (all: readonly DiskGaps[]): string[] => [
  ...all.flatMap(({ target, bytes, ranges, count: total, isUnchecked }) => {
    const shown = ranges.slice(0, rangesInWords).map(({ start, end }) => `${start} to ${end - 1}`);
    const more = total > shown.length ? `, and ${total - shown.length} more` : '';
    return [
      ...(isUnchecked
        ? [
            `No block of ${target} was checked, since its list of hashes is damaged. Any part of it may be missing, older, or forged.`,
          ]
        : []),
      ...(total === 0
        ? []
        : [
            `${target} lacks ${formatBytes(bytes)} in ${count(total, 'range')}, which are zeros now: the bytes ${shown.join(', ')}${more}.`,
          ]),
    ];
  }),
  'Check the file systems and the data on these disks before you rely on them.',
];

export const pastDamageNote =
  'Damaged blocks become zeros, and the result names them. If the list of hashes is damaged, the disk is restored unchecked.';

/** What exists must not be given up for disks that may have gaps. */
export const notPastDamage = (what: string, instead: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `A restore that goes on past damage cannot ${what}.`,
    remedy: `Nothing was changed. ${instead}`,
  });

/** Adds the way past damage to an error about it. */
export const withWayPast = ({ info }: MinimeError): MinimeError =>
  new MinimeError({
    ...info,
    remedy:
      `${info.remedy ?? ''} To get all that is left of this point, choose "Go on past damage" (vmcl: --past-damage).`.trim(),
  });

/** Reads a disk as every restore does: checked, and past damage if the admin has asked for that. */
export async function readForRestore(
  { points, point, signal, pastDamage }: Source,
  disk: ManifestDisk,
  to: JobTarget,
  options: Parameters<typeof readChecked>[3],
): Promise<void> {
  const from = { repository: point.repository, signal, pastDamage };
  await readChecked(from, storedDisk(points, point, disk), to, options).catch((error: unknown) => {
    throw error instanceof DamagedDisk && pastDamage === undefined ? withWayPast(error) : error;
  });
}
