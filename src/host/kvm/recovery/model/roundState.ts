import type { Drill } from '../../../../contract/cluster/drill.ts';
import { type FailoverRecord, nextStamp } from '../../../../contract/cluster/failover.ts';
import type { Heard } from '../../../../contract/cluster/heartbeats.ts';
import type { Plan } from '../../../../contract/cluster/plan.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { RecordSender } from '../../../recovery/recordSender.ts';
import { Wakeup } from '../../../util/wakeup.ts';
import { isWaiting } from './again.ts';
import type { PastStarts } from './deaths.ts';
import type { FailoverWorld } from './deps.ts';
import { Notes } from './notes.ts';
import { recordOf } from './recordOf.ts';
import type { RoundVm } from './roundVm.ts';

/** State of one failover or rejoin as this owner knows it, shared by everything that works on it. */
export interface RoundState {
  readonly world: FailoverWorld;
  readonly kind: FailoverRecord['kind'];
  /** True if the host starts its own VMs on itself. */
  readonly atHome: boolean;
  policy: Policy;
  readonly notes: Notes;
  readonly bell: Wakeup;
  readonly owners: FailoverRecord['owners'];
  readonly begunAt: number;
  /** When this owner began to work. Like `surveyed.at` and `lookedAt`, in monotonic time. */
  readonly joinedAt: number;
  mountedAt: number;
  plannedAt?: number;
  endedAt?: number;
  /** By home. */
  readonly losses: Map<string, HostLoss>;
  vms: RoundVm[];
  /** By VM, for each start in progress. Abort it once the host is known to be dead. */
  readonly starts: Map<string, AbortController>;
  plan?: Plan;
  drill?: Drill;
  /** The record as the previous owner last sent it. */
  readonly earlier?: FailoverRecord;
  /** Of the last record that this owner made. */
  stamp?: number;
  /** All problems so far, for the record. */
  readonly findings: Map<string, Finding>;
  /** Problems that exist now. */
  readonly problems: Map<string, Finding>;
  /** Members other than the failed hosts, this one included. */
  members: string[];
  /**
   * Failed hosts that are members again but do not have their quorum disks yet. They are asked what runs
   * there, and get no VMs.
   */
  back: string[];
  /** All other hosts that are not members. */
  absent: string[];
  /** The heartbeats on storage and cables, from when the members were last read. */
  heard: readonly Heard[];
  /** Members that answered neither a call nor a question through the cluster engine. */
  readonly mute: Set<string>;
  /** By host: how many milliseconds its clock was ahead of ours when it last answered. */
  ahead: ReadonlyMap<string, number>;
  /** What earlier records say about starts, by VM. */
  past: ReadonlyMap<string, PastStarts>;
  /** When all members were last asked what runs there, and which ones answered. */
  surveyed?: { at: number; hosts: ReadonlySet<string> };
  /** True while the round runs. What it still plans after that is not announced. */
  runs?: true;
  /** Set once another round or another host continues. */
  isOver?: true;
  /** True while members start their own VMs. Nothing is announced then, since some may be the same VMs. */
  yields?: true;
  /** When we last checked, after the end, what became of the VMs. */
  lookedAt?: number;
  /**
   * Set if an admin requested the start of VMs after the failover had ended. The admins are not notified of
   * that.
   */
  byAdmin?: true;
  readonly sender: RecordSender;
}

/** How a round begins or continues. */
export interface Beginning
  extends Pick<RoundState, 'kind' | 'atHome' | 'policy' | 'owners' | 'begunAt' | 'mountedAt' | 'earlier'> {
  /** Id of the failover to continue. Undefined for a new one. */
  id?: string;
}

/** The state before anything is known about failed hosts and their VMs. */
export function newRoundState(world: FailoverWorld, { id, ...beginning }: Beginning): RoundState {
  const state: RoundState = {
    ...beginning,
    world,
    notes: new Notes(id ?? world.newId(), world, {
      onProblem: (finding) => report(state, finding),
      onSolved: (finding) => clear(state, finding),
    }),
    bell: new Wakeup(),
    joinedAt: world.clock.elapsed(),
    losses: new Map(),
    vms: [],
    starts: new Map(),
    findings: new Map(),
    problems: new Map(),
    members: [],
    back: [],
    absent: [],
    heard: [],
    mute: new Set(),
    ahead: new Map(),
    past: new Map(),
    sender: new RecordSender({
      self: world.self,
      clock: world.clock,
      peers: world.peers,
      members: () => state.members.filter((host) => host !== world.self),
      save: (record) => world.saveRecord(record),
    }),
  };
  return state;
}

const keyOf = ({ id, host, subject }: Finding): string => [id, host, subject].join(' ');

export function report(state: RoundState, finding: Finding): void {
  const key = keyOf(finding);
  if (!state.findings.has(key)) state.world.log.warn({ finding }, finding.title);
  state.findings.set(key, finding);
  state.problems.set(key, finding);
}

/** Marks a problem as solved. The record still shows that it existed. */
export function clear(state: RoundState, finding: Finding): void {
  state.problems.delete(keyOf(finding));
}

/** What to add to a monotonic time to get Unix milliseconds. */
export const unixOffset = ({ world: { clock } }: RoundState): number => clock.now() - clock.elapsed();

export function recordNow(state: RoundState): FailoverRecord {
  state.stamp = nextStamp(state.world.clock.now(), state.stamp ?? state.earlier?.stamp);
  const record = recordOf({
    ...state,
    unixOffset: unixOffset(state),
    id: state.notes.id,
    clusterId: state.world.clusterId,
    failed: [...state.losses.keys()],
    findings: [...state.findings.values()],
  });
  return { ...record, stamp: state.stamp };
}

/** Call this after each change: sends the record to the others and wakes whatever waits for a change. */
export function changed(state: RoundState): void {
  state.sender.update(recordNow(state));
  state.bell.ring();
}

export const isHeldBack = ({ phase, heldBack }: RoundVm): boolean => phase === 'down' && heldBack === true;

/**
 * True if the VM should run and does not. At home, this includes a VM whose definition cannot be used, since
 * no other host will start it.
 */
export const isDown = ({ atHome }: Pick<RoundState, 'atHome'>, vm: RoundVm): boolean =>
  isWaiting(vm) || isHeldBack(vm) || (atHome && vm.phase === 'refused');

/** Adds reasons to the VM, each only once. */
export function explain(vm: RoundVm, ...reasons: string[]): void {
  for (const reason of reasons) if (!vm.reasons.includes(reason)) vm.reasons.push(reason);
}
