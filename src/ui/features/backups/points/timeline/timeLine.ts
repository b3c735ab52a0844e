import type { Retention } from '../../../../../contract/backups/backup.ts';
import type { PointView } from '../../../../../contract/backups/backupWork.ts';
import { keptBy, type RetentionRule, retentionRules } from '../../../../../contract/backups/retention.ts';
import type { CallOutput } from '../../../../../contract/console-api/consoleApi.ts';
import type { LaneKind } from '../../texts/timeLine.ts';

/** One restore point on the timeline. */
export interface Slot {
  name: string;
  at: number;
  /** Absent if the restore point cannot be used. */
  point?: PointView;
  /** Why it cannot be used. */
  problem?: string;
}

/** `neutral`: it applies, which is neither good nor bad. */
export type Mark = 'good' | 'bad' | 'neutral' | undefined;

export const isDamaged = ({ verified }: Pick<PointView, 'verified'>): boolean =>
  (verified?.problems.length ?? 0) > 0;

/** All restore points of a VM, oldest first. */
export const slotsOf = ({
  points,
  damaged,
}: Pick<CallOutput<'backups.points'>, 'points' | 'damaged'>): Slot[] =>
  [...points.map((point) => ({ name: point.name, at: point.at, point })), ...damaged].sort(
    (one, other) => one.at - other.at,
  );

/** The latest restore point that is not known to be damaged, otherwise the latest one. */
export const bestOf = (slots: readonly Slot[]): Slot | undefined =>
  slots.findLast(({ point }) => point !== undefined && !isDamaged(point)) ?? slots.at(-1);

/**
 * The rules that keep each restore point, by name. As on the host, damaged ones take no good one's place.
 * `points`: oldest first.
 */
export function rulesThatKeep(
  points: readonly PointView[],
  retention: Retention | undefined,
): Map<string, RetentionRule[]> {
  if (retention === undefined) return new Map();
  const latestFirst = points.toReversed();
  const namesOf = (some: readonly PointView[]): string[] => some.map(({ name }) => name);
  const zones = new Map(points.map(({ name, timeZones }) => [name, timeZones]));
  const all = keptBy(namesOf(latestFirst), retention, zones);
  const good = keptBy(namesOf(latestFirst.filter((point) => !isDamaged(point))), retention, zones);
  return new Map(
    points.map(({ name }) => [
      name,
      retentionRules.filter((rule) => all.get(name)?.includes(rule) || good.get(name)?.includes(rule)),
    ]),
  );
}

const bootMarks = { booted: 'good', failed: 'bad', unclear: 'neutral' } as const;

/** Rows that apply to no restore point are left out. */
export function lanesOf(slots: readonly Slot[], retention: Retention | undefined): Lane[] {
  const rules = rulesThatKeep(
    slots.flatMap(({ point }) => point ?? []),
    retention,
  );
  const lane = (kind: Lane['kind'], markOf: (point: PointView) => Mark, unusable?: Mark): Lane => ({
    kind,
    marks: slots.map(({ point }) => (point === undefined ? unusable : markOf(point))),
  });
  return [
    lane('consistent', ({ consistency }) => (consistency === 'clean' ? 'good' : undefined)),
    lane(
      'verified',
      (point) => (point.verified === undefined ? undefined : isDamaged(point) ? 'bad' : 'good'),
      'bad',
    ),
    lane('boots', ({ boot }) => (boot === undefined ? undefined : bootMarks[boot.outcome])),
    lane('kept', ({ kept }) => (kept ? 'neutral' : undefined)),
    ...retentionRules.map((rule) =>
      lane(rule, ({ name }) => (rules.get(name)?.includes(rule) === true ? 'neutral' : undefined)),
    ),
  ].filter(({ marks }) => marks.some((mark) => mark !== undefined));
}

/**
 * Heights of the bars, 0 to 1: the square root of what each restore point stored. Otherwise the first one, which
 * stored the whole VM, would make the others invisible.
 */
export function heightsOf(slots: readonly Slot[]): number[] {
  const most = Math.max(1, ...slots.map(({ point }) => point?.stored ?? 0));
  return slots.map(({ point }) => (point === undefined ? 0 : Math.max(0.04, Math.sqrt(point.stored / most))));
}

/** An SVG path of the slots with this mark. Bad ones are taller, so that colour is not the only difference. */
export const lanePath = ({ marks }: Lane, wanted: Mark): string =>
  marks
    .map((mark, index) => {
      if (mark !== wanted) return '';
      return mark === 'bad' ? `M${index + 0.1} 0h.8v1h-.8z` : `M${index + 0.1} .3h.8v.4h-.8z`;
    })
    .join('');

/** Evenly spaced slots whose dates are shown. */
export function datedSlots(slots: number, most: number): number[] {
  const shown = Math.min(slots, most);
  return Array.from({ length: shown }, (_, index) => Math.floor(((index + 0.5) * slots) / shown));
}

/** A row below the timeline: what applies to which restore points. */
export interface Lane {
  kind: LaneKind;
  /** One for each slot. */
  marks: Mark[];
}
