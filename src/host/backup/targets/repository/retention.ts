import type { Retention } from '../../../../contract/backups/backup.ts';
import { keptBy } from '../../../../contract/backups/retention.ts';
import { hostTimeZone } from '../../../util/timeZone.ts';
import type { Manifest } from './points/manifest.ts';
import { parentsOf } from './points/points.ts';

/**
 * The points that the retention no longer requires, latest first: wherever their deletion is cut short, no
 * point lacks one that it builds on. Rules count existing points, not elapsed time, so nothing is deleted
 * while backups fail. The latest point always stays. Damaged points do not count: the rules also apply to the
 * others alone, so that those are not deleted in favour of damaged ones. `merges`: a point on which exactly one
 * other builds can go too. `isCutOff`: a point that it builds on is missing, so it counts as damaged.
 */
export function expired<
  T extends { manifest: Manifest; kept: boolean; damaged?: boolean; isCutOff?: boolean },
>(points: readonly T[], retention: Retention, timeZone = hostTimeZone(), merges = false): T[] {
  const zones = new Map(points.map(({ manifest }) => [manifest.name, timeZonesOf(manifest, timeZone)]));
  const wantedOf = (names: readonly string[]): string[] => [
    ...names.slice(0, 1),
    ...keptBy(names, retention, zones).keys(),
  ];
  const latestFirst = [...points].sort((one, other) => other.manifest.number - one.manifest.number);
  const good = latestFirst.filter(({ damaged, isCutOff }) => damaged !== true && isCutOff !== true);
  const wanted = new Set([
    ...latestFirst.filter(({ kept }) => kept).map(nameOf),
    ...wantedOf(latestFirst.map(nameOf)),
    ...wantedOf(good.map(nameOf)),
  ]);
  // A point has a higher number than those it builds on, so they come later in this loop.
  const heirs = new Map<string, Set<string>>();
  const present = new Set(points.map(nameOf));
  for (const { manifest, isCutOff } of latestFirst) {
    const own = heirs.get(manifest.name) ?? new Set<string>();
    if (own.size > (merges ? 1 : 0)) wanted.add(manifest.name);
    // Nothing can be merged into it, and it needs the points below the gap once the missing one is brought back.
    if (isCutOff === true && wanted.has(manifest.name))
      for (const name of [...parentsOf(manifest), ...belowGaps(manifest, present)]) wanted.add(name);
    const staying = !wanted.has(manifest.name) ? own : [manifest.name];
    for (const { image } of manifest.disks)
      if (image.parent !== null)
        heirs.set(image.parent, new Set([...(heirs.get(image.parent) ?? []), ...staying]));
  }
  return latestFirst.filter((point) => !wanted.has(nameOf(point)));
}

/** The points on which the missing ones among those that it needs were built. `names`: those that exist. */
const belowGaps = ({ needs = [] }: Manifest, names: ReadonlySet<string>): string[] =>
  needs.filter((_name, at) => at + 1 < needs.length && !names.has(needs[at + 1] ?? ''));

/** The calendars that may keep a point. That of its making is one, so a change of the zone deletes nothing. */
export const timeZonesOf = ({ timeZone = 'UTC' }: Manifest, present = hostTimeZone()): string[] => [
  ...new Set([present, timeZone]),
];

const nameOf = ({ manifest }: { manifest: Manifest }): string => manifest.name;
