import type { FailoverVm, Why } from '../../../contract/cluster/failover.ts';
import { changePhase, type Transitions } from '../../failover/shared/phase.ts';
import type { Observation } from './observation.ts';
import {
  endAttempt,
  type FailoverState,
  markStale,
  type PendingVm,
  type Phase,
  recordEntryOf,
} from './state.ts';

export type Moment = Pick<Observation, 'now' | 'log'>;

const outcomes = {
  running: 'running',
  elsewhere: 'running-elsewhere',
  'not-wanted': 'not-wanted',
  'given-up': 'stays-down',
} as const;
type FinalPhase = keyof typeof outcomes;

/** What hosts, moves and admins can bring about at any time. */
const found = ['elsewhere', 'not-wanted', 'given-up', 'to-kvm'] as const;
const decided = ['starting', 'waits-for-fencing', 'down', ...found] as const;

/** Nothing leads from `held` or `to-kvm` to a start, or from one start to the next, without a new decision. */
const transitions: Transitions<Phase> = {
  lost: ['to-plan', 'held'],
  'to-plan': decided,
  'waits-for-lock': decided,
  'waits-for-fencing': decided,
  down: decided,
  held: ['to-plan', ...found],
  starting: ['running', 'to-plan', 'waits-for-lock', 'down', 'held', ...found],
  'to-kvm': ['running', 'to-plan', ...found],
  running: [],
  elsewhere: [],
  'not-wanted': [],
  'given-up': [],
};

/** `target`: the host that may be starting it from now on. */
export function setPhase(
  { log }: Pick<Moment, 'log'>,
  vm: PendingVm,
  to: Phase,
  why: string,
  target?: string,
): void {
  changePhase(transitions, log, vm, to, why);
  Object.assign(vm, { target, takesReplica: undefined, held: to === 'held' ? why : undefined });
  if (to !== 'held') vm.unread = undefined;
}

/** Shows the VM as down in its record, and so in findings and notifications. The failover continues. */
export function reportDown(failover: FailoverState, vm: PendingVm, why: Why, reasons = [why.cause]): void {
  Object.assign(recordEntryOf(failover, vm), { outcome: 'stays-down', why, reasons });
}

/** `at`: Unix milliseconds. */
export function retryAt(failover: FailoverState, vm: PendingVm, at: number, why?: Why): void {
  vm.nextTry = at;
  if (why === undefined) return;
  reportDown(failover, vm, why);
  recordEntryOf(failover, vm).nextTry = at;
}

/** The failover has nothing more to do for this VM. `host`: where it runs. */
export function close(
  failover: FailoverState,
  moment: Moment,
  vm: PendingVm,
  phase: FinalPhase,
  { host, reasons }: Pick<FailoverVm, 'host' | 'reasons'>,
): void {
  const recorded = recordEntryOf(failover, vm);
  endAttempt(recorded, phase === 'running' ? 'running' : 'unknown', moment.now);
  Object.assign(recorded, {
    outcome: outcomes[phase],
    host,
    reasons,
    runningAt: host === undefined ? undefined : moment.now,
    why: undefined,
    nextTry: undefined,
    handedOver: host !== undefined,
  });
  if (vm.target !== undefined && vm.target !== host && vm.target !== vm.from)
    markStale(failover, vm.target, vm);
  setPhase(
    moment,
    vm,
    phase,
    host === undefined ? (reasons.at(-1) ?? 'an admin leaves it off') : `it runs on ${host}`,
  );
  failover.down = failover.down.filter((each) => each !== vm);
}
