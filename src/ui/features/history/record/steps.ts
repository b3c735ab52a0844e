import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { downSince, durationOf, summaryOf } from '../../../../contract/cluster/failover.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import { inOwnTime } from '../../../components/time/moment.ts';
import { type StepId, texts } from './texts.ts';

const words = texts.timeline;

export interface RecordStep {
  id: StepId;
  name: string;
  /** Null if the time is not recorded, or if the step has not happened yet. */
  at: number | null;
  /**
   * Milliseconds since the latest earlier step with a known time. Null if there is none, or if the clocks of
   * the hosts differ.
   */
  tookMs: number | null;
  /** Why there is no time, or no duration. */
  gap: string | null;
}

type Known = Pick<RecordStep, 'id' | 'name'> & { at: number | undefined };

/** The steps of a failover in order, including those without a known time. */
export function stepsOf(record: FailoverRecord): RecordStep[] {
  let before: number | null = null;
  return knownSteps(record).map(({ at, ...step }) => {
    const since: number | null = before;
    if (at === undefined) {
      return { ...step, at: null, tookMs: null, gap: gapOf(step.id, record) };
    }
    before = Math.max(at, before ?? at);
    if (since === null) return { ...step, at, tookMs: null, gap: null };
    if (at < since) {
      return { ...step, at, tookMs: null, gap: words.clocksDiffer };
    }
    return { ...step, at, tookMs: at - since, gap: null };
  });
}

/** Where a step lies on the time scale of all steps, in percent. */
export interface StepBar {
  from: number;
  width: number;
}

/** One entry for each step: null if its duration is not known. The bars follow each other without gaps. */
export function stepBars(steps: readonly RecordStep[]): (StepBar | null)[] {
  const total = steps.reduce((sum, { tookMs }) => sum + (tookMs ?? 0), 0);
  let end = 0;
  return steps.map(({ tookMs }) => {
    if (tookMs === null) return null;
    const bar = { from: end, width: (100 * tookMs) / Math.max(1, total) };
    end += bar.width;
    return bar;
  });
}

function knownSteps(record: FailoverRecord): Known[] {
  const { times, kind } = record;
  const runningAt = record.vms.flatMap((vm) =>
    vm.outcome === 'running' && vm.runningAt !== undefined ? [vm.runningAt] : [],
  );
  const { fencesFirst, hasQuorumDisk } = platformAbilities(record);
  const has = { detected: true, fenced: fencesFirst, mounted: hasQuorumDisk };
  const ofFailover = (['detected', 'fenced', 'mounted'] as const)
    .filter((id) => has[id])
    .map((id) => ({ id, name: words.steps[id], at: times[id] }));
  return [
    ...(times.lastSeen === undefined
      ? []
      : [{ id: 'seen' as const, name: words.steps.seen, at: times.lastSeen }]),
    ...(kind === 'failover' ? ofFailover : []),
    { id: 'begun', name: kind === 'failover' ? words.steps.begun : words.rejoinBegun, at: times.begun },
    { id: 'planned', name: words.steps.planned, at: times.planned },
    ...startsAndEnd(runningAt, times.ended),
  ];
}

/** VMs that had stayed down may still be started hours after the end. Those steps then follow it. */
function startsAndEnd(runningAt: readonly number[], ended: number | undefined): Known[] {
  const starts: Known[] = [
    {
      id: 'first',
      name: words.steps.first,
      at: runningAt.length === 0 ? undefined : Math.min(...runningAt),
    },
    {
      id: 'last',
      name: words.steps.last,
      // While the failover is in progress, the last VM is not known yet.
      at: runningAt.length === 0 || ended === undefined ? undefined : Math.max(...runningAt),
    },
  ];
  const isLater = ({ at }: Known): boolean => at !== undefined && ended !== undefined && at > ended;
  return [
    ...starts.filter((step) => !isLater(step)),
    { id: 'ended', name: words.steps.ended, at: ended },
    ...starts.filter(isLater),
  ];
}

function gapOf(id: RecordStep['id'], record: FailoverRecord): string {
  const ended = record.times.ended !== undefined;
  if (id === 'first' || id === 'last') {
    if (!ended) return words.notYet;
    const some = record.vms.some((vm) => vm.outcome === 'running');
    return some ? words.notRecorded : words.noVmStarted;
  }
  if (id === 'ended' || (id === 'planned' && !ended)) return words.notYet;
  return words.notRecorded;
}

/** "kvm3: fence-sbd at 03:12:08". */
export function fencingText({ fencing, times }: FailoverRecord): string | null {
  const told = Object.entries(fencing).map(([host, how]) => `${host}: ${inOwnTime(how, times.begun)}`);
  return told.length === 0 ? null : told.join('; ');
}

/** When a failover began: at the failure, if its time is known. */
export const beganAt = ({ times }: FailoverRecord): number => downSince(times);

export const totalMs = (record: FailoverRecord): number | null => durationOf(summaryOf(record));
