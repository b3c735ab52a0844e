import { type Logbook, type LoggedWork, localDay } from '../../contract/backups/logbook.ts';
import { type ClusterEvent, maxEvents } from '../../contract/cluster/events.ts';
import { keptFailovers } from '../../contract/cluster/failover.ts';
import { compareNames } from '../../util/words.ts';
import type { ClusterBackups } from '../site/backups.ts';
import type { Failover } from '../site/failovers.ts';
import { rangeOfMonth } from './days.ts';
import { type DatedLine, linesByVm, type Night, nightsOf, pointsOf, presentOf } from './nights.ts';

/** The verifications or test boots of one VM in one month. */
export interface Checks {
  passed: number;
  unclear: number;
  failed: number;
  /** The day of the last one that has passed. */
  lastPassed?: string | undefined;
  /** The day and the error of the last one that has failed. */
  lastFailed?: { day: string; error: string } | undefined;
}

export interface VmMonth {
  uuid: string;
  name: string;
  /** The repositories that the VM was backed up to, or should have been. Empty if there is none. */
  repositories: { repository: string; nights: Night[] }[];
  /** How many restore points were made. The retention may have deleted some since. */
  points: number;
  verifications: Checks;
  testBoots: Checks;
  /** How many of its restore points were copied to another repository or a vault, and how many of those were locked. */
  copies: { copied: number; locked: number; lockedUntil: number | undefined } & Pick<Checks, 'lastFailed'>;
  /** The days on which its copies were overdue. */
  lateCopies: string[];
}

export interface MonthReport {
  vms: VmMonth[];
  /** These lists are oldest first. */
  failovers: Failover[];
  drills: Failover[];
  /** The drills that were begun. One whose host could not be fenced has no failover. */
  drillsBegun: ClusterEvent[];
  updates: ClusterEvent[];
  /** Set if the hosts may have dropped failovers or events of this month: they have all since this day. */
  historyFrom: string | undefined;
}

export interface MonthSources {
  logbook: Logbook;
  backups: Pick<ClusterBackups, 'rows' | 'tasks'>;
  /** The VMs that the site has now. */
  vms: readonly { uuid: string; name: string }[];
  failovers: readonly Failover[];
  events: readonly ClusterEvent[];
}

/** What a site did in a month, written as 2026-12. It also has the VMs of which nothing is recorded. */
export function reportOf(month: string, sources: MonthSources): MonthReport {
  const { logbook, failovers, events } = sources;
  const isInMonth = (at: number): boolean => localDay(at).startsWith(month);
  const lines = linesByVm(logbook);
  const names = new Map(sources.vms.map(({ uuid, name }) => [uuid, name]));
  // A VM has the name that it had in that month, and may have been deleted since.
  for (const [uuid, own] of lines) {
    const last = own.findLast(({ day }) => day.startsWith(month));
    if (last !== undefined) names.set(uuid, last.name);
  }
  const restarts = failovers
    .filter(({ kind, begun }) => kind === 'failover' && isInMonth(begun))
    .sort((one, other) => one.begun - other.begun);
  const ofMonth = events.filter(({ at }) => isInMonth(at)).sort((one, other) => one.at - other.at);
  const reach = Math.max(
    events.length < maxEvents ? 0 : Math.min(...events.map(({ at }) => at)),
    failovers.length < keptFailovers ? 0 : Math.min(...failovers.map(({ begun }) => begun)),
  );
  return {
    vms: [...names]
      .map(([uuid, name]) => vmMonth({ uuid, name }, lines.get(uuid) ?? [], month, sources))
      .sort((one, other) => compareNames(one.name, other.name)),
    failovers: restarts.filter(({ drill }) => drill !== true),
    drills: restarts.filter(({ drill }) => drill === true),
    drillsBegun: ofMonth.filter(({ kind }) => kind === 'drill'),
    updates: ofMonth.filter(({ kind }) => kind === 'update'),
    historyFrom: localDay(reach) >= `${month}-01` ? localDay(reach) : undefined,
  };
}

function vmMonth(
  vm: { uuid: string; name: string },
  all: readonly DatedLine[],
  month: string,
  { logbook, backups }: MonthSources,
): VmMonth {
  const of = (kind: LoggedWork): DatedLine[] =>
    all.filter((line) => line.kind === kind && line.day.startsWith(month));
  const places = new Set(all.filter(({ kind }) => kind === 'back-up').map(({ repository }) => repository));
  const repositories = [...places].map((repository) => {
    const present = presentOf(backups, { uuid: vm.uuid, repository }, logbook.today);
    return { repository, nights: nightsOf(all, repository, rangeOfMonth(month), present) };
  });
  const copies = of('copy');
  // The last word on a point counts in each vault, and a lock in any vault makes it locked.
  const locks = new Map<string, number>();
  for (const vault of new Set(copies.map(({ repository }) => repository)))
    for (const [name, { lockedUntil }] of pointsOf(copies.filter(({ repository }) => repository === vault)))
      if (lockedUntil !== undefined) locks.set(name, Math.max(lockedUntil, locks.get(name) ?? 0));
  return {
    ...vm,
    repositories: repositories.filter(({ nights }) =>
      nights.some(({ state }) => state !== 'unknown' && state !== 'open'),
    ),
    points: pointsOf(of('back-up')).size,
    verifications: checksOf(of('verify')),
    testBoots: checksOf(of('test-boot')),
    copies: {
      copied: pointsOf(copies).size,
      locked: locks.size,
      lockedUntil: locks.size === 0 ? undefined : Math.max(...locks.values()),
      lastFailed: checksOf(copies).lastFailed,
    },
    lateCopies: [...new Set(copies.filter(({ isLate }) => isLate).map(({ day }) => day))],
  };
}

function checksOf(lines: readonly DatedLine[]): Checks {
  const sum = (field: 'passed' | 'unclear' | 'failed'): number =>
    lines.reduce((total, line) => total + (line[field] ?? 0), 0);
  const failure = lines.findLast(({ failed = 0 }) => failed > 0);
  return {
    passed: sum('passed'),
    unclear: sum('unclear'),
    failed: sum('failed'),
    lastPassed: lines.findLast(({ passed = 0 }) => passed > 0)?.day,
    lastFailed: failure && { day: failure.day, error: failure.error ?? '' },
  };
}
