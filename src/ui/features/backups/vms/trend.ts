import type { PointSummary } from '../../../../contract/backups/backupStatus.ts';
import type { StoredVm } from '../recovery/proposal.ts';

/** A backup stands out if it is this many times as large as the usual one, and not small anyway. */
const unusual = 4;
const smallBytes = 256 * 2 ** 20;
/** Fewer backups than this do not show what is usual. */
const fewest = 4;

/**
 * What the latest backups of a VM stored, oldest first, without its very first one, which stored the whole VM.
 * `last`: its latest restore point, which may be newer than what was read from the repository.
 */
export function sizesOf(stored: StoredVm | undefined, last: PointSummary | undefined): number[] {
  const { recent = [], points = 0 } = stored ?? {};
  const isNewer = last !== undefined && last.at > (stored?.last?.at ?? 0);
  return [...recent.slice(recent.length === points ? 1 : 0), ...(isNewer && points > 0 ? [last.stored] : [])];
}

/** How many times as large as the usual backup the latest one is. Undefined if it does not stand out. */
export function timesUsual(sizes: readonly number[]): number | undefined {
  const before = sizes.slice(0, -1).sort((one, other) => one - other);
  const last = sizes.at(-1) ?? 0;
  const median = before[Math.floor(before.length / 2)] ?? 0;
  const times = last / Math.max(1, median);
  return before.length >= fewest && last > smallBytes && times >= unusual ? Math.round(times) : undefined;
}
