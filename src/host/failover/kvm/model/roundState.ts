import type { Drill } from '../../../../contract/cluster/drill.ts';
import { type FailoverRecord, nextStamp } from '../../../../contract/cluster/failover.ts';
import type { Heard } from '../../../../contract/cluster/heartbeats.ts';
import type { Plan } from '../../../../contract/cluster/plan.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { Wakeup } from '../../../util/wakeup.ts';
import { RecordSender } from '../../shared/recordSender.ts';
import { isWaiting } from './again.ts';
import type { PastStarts } from './deaths.ts';
import type { FailoverWorld } from './deps.ts';
import { Notes } from './notes.ts';
import { recordOf } from './recordOf.ts';
import type { RoundVm } from './roundVm.ts';

/*
 * This file has the state that all parts of a round share, and the functions with which they report to it:
 * `report` and `clear` for problems, `explain` for what happened to a VM, and `changed` after every change.
 *
 * A *home* is a host whose VMs the round starts. The *record* is what admins see of the round in the history.
 */

/**
 * The state of a round, which is one failover or rejoin as this owner knows it. Everything that works on the
 * round shares this object. Times are Unix milliseconds, unless they are said to be monotonic.
 */
export interface RoundState {
  readonly world: FailoverWorld;
  readonly kind: FailoverRecord['kind'];
  /** True in a rejoin: this host is itself the home whose VMs the round starts. */
  readonly atHome: boolean;
  /** The policy is read again before each new try of the VMs that stayed down. */
  policy: Policy;
  /** Writes the journals, and has the round's id and quorum disks. */
  readonly notes: Notes;
  /** Wakes the round's loop after a change. */
  readonly bell: Wakeup;
  /** The hosts that have carried out this failover, oldest first. The last one is this host. */
  readonly owners: FailoverRecord['owners'];
  /** When the first owner began the round. */
  readonly begunAt: number;
  /** When this owner began to work on the round, in monotonic time. */
  readonly joinedAt: number;
  /** When the first quorum disk of this round was mounted on an owner. */
  mountedAt: number;
  /** When this owner made its first plan. Absent until then. */
  plannedAt?: number;
  /** When the round first ended. It stays set while VMs that stayed down are tried again. */
  endedAt?: number;
  /** What is known about the loss of each home of this round, by the home's name. */
  readonly losses: Map<string, HostLoss>;
  vms: RoundVm[];
  /**
   * A controller for each start in progress, by the VM's uuid. Abort it once the host that was asked to start
   * the VM is known to be dead.
   */
  readonly starts: Map<string, AbortController>;
  /** The first plan of this owner. Absent until then, and if the planner was not needed. */
  plan?: Plan;
  /** Set if a fire drill caused the failover. */
  drill?: Drill;
  /** The record as the previous owner last sent it. */
  readonly earlier?: FailoverRecord;
  /**
   * The stamp of the last record that this owner made. Stamps rise, so that other hosts can tell which
   * version of the record is newer.
   */
  stamp?: number;
  /** All problems so far, including the solved ones, for the record. The keys come from `keyOf`. */
  readonly findings: Map<string, Finding>;
  /** The problems that exist now, with the same keys. */
  readonly problems: Map<string, Finding>;
  /**
   * The members of the cluster, including this host, but without the failed hosts. `refreshMembers` updates
   * this field, and also `back`, `absent` and `heard`.
   */
  members: string[];
  /**
   * Failed hosts that are members again but do not have their quorum disks yet. They are asked what runs
   * there, and get no VMs.
   */
  back: string[];
  /** All other hosts that are not members. */
  absent: string[];
  /** The heartbeats on storage and cables, as they were when the list of members was last read. */
  heard: readonly Heard[];
  /** Members that answered neither a call nor a question through the cluster engine, until they answer. */
  readonly mute: Set<string>;
  /** How many milliseconds each host's clock was ahead of ours when that host last answered. */
  ahead: ReadonlyMap<string, number>;
  /** What earlier records say about the starts of each VM, by uuid. */
  past: ReadonlyMap<string, PastStarts>;
  /** When all members were last asked what runs there, in monotonic time, and which of them answered. */
  surveyed?: { at: number; hosts: ReadonlySet<string> };
  /**
   * Set while `Round.run` is in progress. Only then does the round announce its VMs, which tells other owners
   * that it is about to start them.
   */
  runs?: true;
  /** Set once another round or another host continues this round's work. Nothing is announced any more. */
  isOver?: true;
  /**
   * Set while the round waits for members to start their own VMs. It announces no VMs then, since those
   * members may be about to start some of the same VMs.
   */
  yields?: true;
  /** When we last checked what became of the VMs after the round had ended, in monotonic time. */
  lookedAt?: number;
  /**
   * Set if this round only serves an admin's request to start VMs after the failover had ended. The admins
   * are not notified of such a round as a new failover.
   */
  byAdmin?: true;
  /** Saves the record and sends it to the other members. */
  readonly sender: RecordSender;
}

/** What the caller knows when a round begins, or when it continues the round of an earlier owner. */
export interface Beginning
  extends Pick<RoundState, 'kind' | 'atHome' | 'policy' | 'owners' | 'begunAt' | 'mountedAt' | 'earlier'> {
  /** Id of the failover to continue. Undefined for a new one. */
  id?: string;
}

/** Returns the state of a round before anything is known about the failed hosts and their VMs. */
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

/** Identifies a problem. Its texts are no part of the key, so they may change while the problem lasts. */
const keyOf = ({ id, host, subject }: Finding): string => [id, host, subject].join(' ');

/** Notes a problem, both as current and for the record. Only its first report is logged. */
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

/** Returns the record of the round as it stands now. Each call gives the record a higher stamp. */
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

/**
 * Call this after each change. It saves the record, sends it to the other members, and wakes whatever waits
 * for a change.
 */
export function changed(state: RoundState): void {
  state.sender.update(recordNow(state));
  state.bell.ring();
}

/** True if the VM stays down until an admin asks for a new try. */
export const isHeldBack = ({ phase, heldBack }: RoundVm): boolean => phase === 'down' && heldBack === true;

/**
 * True if the VM should run and does not. If the round starts this host's own VMs, that includes a VM whose
 * definition cannot be used, since no other host will start the VM.
 */
export const isDown = ({ atHome }: Pick<RoundState, 'atHome'>, vm: RoundVm): boolean =>
  isWaiting(vm) || isHeldBack(vm) || (atHome && vm.phase === 'refused');

/** Adds reasons to the VM, each only once. */
export function explain(vm: RoundVm, ...reasons: string[]): void {
  for (const reason of reasons) if (!vm.reasons.includes(reason)) vm.reasons.push(reason);
}
