import type { KnownPoint, KnownPoints } from '../../../contract/backups/knownPoints.ts';
import { limits } from '../../../contract/limits.ts';
import { dayMs } from '../../../util/units.ts';

/* What the hosts remember of the points of one VM, and how two such records become one. Pure. */

/**
 * A deletion is entered before it begins, and merging terabytes takes hours: until it has ended, the point
 * must not be taken for a new one. A loss is shown for as long as it is kept.
 */
const keptMs = { deleted: 3 * dayMs, lost: 14 * dayMs };

export const noPoints = (uuid: string): KnownPoints => ({ uuid, name: '', points: {} });

/** Names of the points with this fate, oldest first. Undefined: those that should exist. */
export const pointsWith = ({ points }: KnownPoints, fate: KnownPoint['fate']): string[] =>
  Object.keys(points)
    .filter((name) => points[name]?.fate === fate)
    .sort();

/** Enters points that were seen in the repository. */
export function withFound(
  record: KnownPoints,
  name: string | undefined,
  found: readonly string[],
): KnownPoints {
  const points = { ...record.points };
  for (const each of found) {
    const known = points[each] ?? {};
    points[each] = known.fate === 'lost' ? { round: (known.round ?? 0) + 1 } : known;
  }
  return { ...record, name: name ?? record.name, points };
}

export function withFate(
  record: KnownPoints,
  names: readonly string[],
  fate: NonNullable<KnownPoint['fate']>,
  at: number,
): KnownPoints {
  const changed = names.map((name): [string, KnownPoint] => [name, { ...record.points[name], fate, at }]);
  return { ...record, points: { ...record.points, ...Object.fromEntries(changed) } };
}

/** A deletion beats a loss: the host that deleted the point may have been out of reach when it was missed. */
const rankOf = ({ round = 0, fate }: KnownPoint): number =>
  3 * round + (fate === undefined ? 0 : fate === 'lost' ? 1 : 2);

/**
 * The order of the two does not matter to the points, so hosts may hear of changes late, twice, or in any
 * order. A host that was off for weeks still lists points whose deletion the others have forgotten. So an old
 * point that only one side has is dropped; if it exists, the next look at the repository enters it again.
 */
export function merged(own: KnownPoints, other: KnownPoints): KnownPoints {
  const points: KnownPoints['points'] = {};
  for (const [one, another] of [
    [own, other],
    [other, own],
  ] as const)
    for (const [name, point] of Object.entries(one.points)) {
      const rival = another.points[name];
      const isForgotten =
        rival === undefined && point.fate === undefined && name <= (another.forgottenUpTo ?? '');
      if (!isForgotten && rankOf(point) >= rankOf(rival ?? {})) points[name] ??= point;
    }
  return {
    ...own,
    name: other.name || own.name,
    points,
    ...newestOf([own.forgottenUpTo, other.forgottenUpTo]),
  };
}

/**
 * Drops old fates, so that a record is no larger on the 400th night than the list of the points that exist.
 */
export function tidied(record: KnownPoints, now: number): KnownPoints {
  const isOld = ({ fate, at = 0 }: KnownPoint): boolean =>
    fate !== undefined && Math.abs(now - at) > keptMs[fate];
  const all = Object.entries(record.points).sort(([a], [b]) => (a < b ? -1 : 1));
  const kept = all.filter(([, point]) => !isOld(point)).slice(-limits.knownPoints.value);
  // A point that a wrong clock has named must not make all later ones look forgotten.
  const dropped = all.flatMap(([name, point]) => (isOld(point) && name < nameAt(now) ? name : []));
  return { ...record, points: Object.fromEntries(kept), ...newestOf([record.forgottenUpTo, ...dropped]) };
}

const nameAt = (time: number): string => new Date(time).toISOString().replaceAll(':', '-');

function newestOf(names: readonly (string | undefined)[]): Pick<KnownPoints, 'forgottenUpTo'> {
  const newest = names
    .filter((name) => name !== undefined)
    .sort()
    .at(-1);
  return newest === undefined ? {} : { forgottenUpTo: newest };
}
