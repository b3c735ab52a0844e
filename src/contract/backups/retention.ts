import type { Retention } from './backup.ts';

/** A rule of the retention, by which it keeps restore points. */
export type RetentionRule = keyof Retention;

const dayMs = 86_400_000;
/** 1970 began on a Thursday. */
const firstMondayMs = 4 * dayMs;

/** Time of a point in Unix milliseconds, from its name, which is in UTC: 2026-12-17T02-00-00Z. */
export const timeOf = (name: string): number =>
  Date.parse(name.replace(/T(\d\d)-(\d\d)-(\d\d)Z$/, 'T$1:$2:$3Z'));

/** For each rule, maps a point and its date (2026-12-17) to a text that is the same for all points of one period. */
const periods: Readonly<Record<RetentionRule, (date: string, name: string) => string>> = {
  last: (_date, name) => name,
  days: (date) => date,
  weeks: (date) => String(Math.floor((Date.parse(date) - firstMondayMs) / (7 * dayMs))),
  months: (date) => date.slice(0, 7),
  years: (date) => date.slice(0, 4),
};

export const retentionRules = Object.keys(periods) as RetentionRule[];

/** The dates of these points in a time zone. In UTC if this machine does not know the zone. */
export function datesOf(names: readonly string[], timeZone: string): string[] {
  const inUtc = names.map((name) => name.slice(0, 10));
  if (timeZone === 'UTC') return inUtc;
  try {
    const format = new Intl.DateTimeFormat('en-US', {
      timeZone,
      year: 'numeric',
      month: '2-digit',
      day: '2-digit',
    });
    return names.map((name) => {
      const parts = format.formatToParts(timeOf(name));
      return ['year', 'month', 'day']
        .map((wanted) => parts.find(({ type }) => type === wanted)?.value)
        .join('-');
    });
  } catch {
    return inUtc;
  }
}

/**
 * The points that the rules keep, each with those rules. `names`: latest first. A point stays if the calendar of one of
 * its `timeZones` keeps it. Without any, that is UTC, by which releases up to 0.3.0 count.
 */
export function keptBy(
  names: readonly string[],
  retention: Retention,
  timeZones: ReadonlyMap<string, readonly string[] | undefined> = new Map(),
): Map<string, RetentionRule[]> {
  const zonesOf = (name: string): readonly string[] => timeZones.get(name) ?? ['UTC'];
  const kept = new Map<string, RetentionRule[]>();
  for (const zone of new Set(names.flatMap(zonesOf))) {
    const dates = datesOf(names, zone);
    for (const rule of retentionRules)
      for (const name of lastOfPeriods(names, dates, rule).slice(0, retention[rule]))
        if (zonesOf(name).includes(zone)) kept.set(name, [...new Set([...(kept.get(name) ?? []), rule])]);
  }
  return kept;
}

function lastOfPeriods(names: readonly string[], dates: readonly string[], rule: RetentionRule): string[] {
  const last = new Map<string, string>();
  for (const [index, name] of names.entries()) {
    const period = periods[rule](dates[index] ?? '', name);
    if (!last.has(period)) last.set(period, name);
  }
  return [...last.values()];
}

/** What to keep if several jobs back up the same VM to one repository. */
export function widest(retentions: readonly Retention[]): Retention {
  const most = (rule: RetentionRule): number => Math.max(0, ...retentions.map((one) => one[rule]));
  return {
    ...{ last: most('last'), days: most('days'), weeks: most('weeks') },
    ...{ months: most('months'), years: most('years') },
  };
}
