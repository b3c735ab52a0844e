import type { RetentionRule } from '../../../../contract/backups/retention.ts';
import { asClause, count } from '../../../../util/words.ts';

export type LaneKind = 'consistent' | 'verified' | 'boots' | 'kept' | RetentionRule;

/** The restore points of a VM on a timeline. */
export const timeLine = {
  title: 'Restore points',
  /** `kept`: what the retention keeps, if a job backs up the VM. */
  count: (points: number, kept: string | undefined) =>
    kept === undefined ? `${points} stored` : `${points} stored. The job keeps ${kept}.`,
  view: 'View',
  views: { timeLine: 'Timeline', list: 'List' },
  label: 'Restore point',
  summary: (parts: readonly string[]) => parts.join(', '),
  stored: 'Stored',
  lanes: {
    consistent: () => 'Consistent',
    verified: () => 'Verified',
    boots: () => 'Boots',
    kept: () => 'Permanent',
    last: (number) => `Last ${number}`,
    days: (number) => count(number, 'day'),
    weeks: (number) => count(number, 'week'),
    months: (number) => count(number, 'month'),
    years: (number) => count(number, 'year'),
  } satisfies Record<LaneKind, (number: number) => string>,
  marked: (lane: string, good: number, bad: number, all: number) =>
    `${lane}: ${good} of ${all}${bad === 0 ? '' : `, ${bad} failed`}`,
  facts: { guest: 'Guest', blocks: 'Blocks', boot: 'Boot', keeping: 'Kept' },
  medium: 'Medium, stored whole',
  leftOut: 'Left out',
  because: (why: string) => `Because ${asClause(why)}.`,
  notTested: 'not tested',
  storedOf: (stored: string, size: string) => `${stored} stored, of ${size}`,
  permanent: 'Permanently',
  noJob: 'Until you delete it: no job backs up this VM to this repository',
  notKept: 'No longer: the next backup deletes it, unless it is still needed',
  keptAs: (rules: readonly string[]) => `As ${rules.join(', ')}`,
  rules: {
    last: 'one of the most recent',
    days: 'the last of its day',
    weeks: 'the last of its week',
    months: 'the last of its month',
    years: 'the last of its year',
  } satisfies Record<RetentionRule, string>,
};
