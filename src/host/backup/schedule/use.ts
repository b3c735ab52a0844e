import type { RepositoryUse } from '../../../contract/backups/backupStatus.ts';
import { dayMs } from '../../../util/units.ts';

const keptDays = 30;
/** Weekly restore points come and go in this time. */
const measuredMs = 14 * dayMs;
/** In a new repository, the first backups may take days, which looks like growth. */
const shortestMs = 7 * dayMs;

/** Adds what is in use now, unless the last entry is younger than a day. */
export function noteUse(known: readonly RepositoryUse[], now: RepositoryUse): RepositoryUse[] {
  // The clock may have been set back.
  const past = known.filter(({ at }) => at <= now.at);
  const last = past.at(-1);
  return last !== undefined && now.at - last.at < dayMs ? past : [...past, now].slice(-keptDays);
}

/**
 * Bytes by which a repository grows per day: the median of the growth between any two days of the last two weeks.
 * Unlike the mean, it does not rise because the first backup of a VM stored all of it. Unlike the size of the latest
 * backups, it takes into account what the retention deletes. Undefined if the repository was watched for too short a
 * time.
 */
export function growthPerDay(known: readonly RepositoryUse[]): number | undefined {
  const end = known.at(-1)?.at ?? 0;
  const recent = known.filter(({ at }) => end - at <= measuredMs);
  const [first] = recent;
  if (first === undefined || end - first.at < shortestMs) return undefined;
  const rates = recent
    .flatMap((one, index) =>
      recent.slice(index + 1).map((later) => (later.used - one.used) / (later.at - one.at)),
    )
    .sort((one, other) => one - other);
  const median = rates[Math.floor((rates.length - 1) / 2)] ?? 0;
  return Math.max(0, Math.round(median * dayMs));
}
