import type { Drill } from '../../../../contract/cluster/drill.ts';
import {
  type FailoverRecord,
  type FailoverVm,
  type StartAttempt,
  shutDownCleanly,
} from '../../../../contract/cluster/failover.ts';
import type { Plan } from '../../../../contract/cluster/plan.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { isWaiting } from './again.ts';
import { definedFields } from './definedFields.ts';
import { homeOf, isHandedOver, type RoundVm, waitsForLock } from './roundVm.ts';
import { notTrusted } from './why.ts';

/*
 * This file turns the state of a round into its record, which is what admins see of a failover in the
 * history. The owner makes a new record after every change. If an earlier owner died, the last record of that
 * owner is merged in, because it has what no journal has. `recordOf` comes first, and its parts follow.
 */

/** The parts of a round's state from which its record is made. Times are Unix milliseconds. */
export interface RecordView {
  id: string;
  clusterId: string;
  kind: FailoverRecord['kind'];
  failed: readonly string[];
  owners: FailoverRecord['owners'];
  begunAt: number;
  mountedAt?: number;
  plannedAt?: number;
  endedAt?: number;
  losses: ReadonlyMap<string, HostLoss>;
  vms: readonly RoundVm[];
  /** What to add to a monotonic time to get Unix milliseconds. */
  unixOffset: number;
  policy: Policy;
  plan?: Plan;
  drill?: Drill;
  findings: readonly Finding[];
  /** The record as the previous owner last sent it. */
  earlier?: FailoverRecord;
}

/** Returns the record of a failover or rejoin as it stands now, merged with the previous owner's record. */
export function recordOf(view: RecordView): FailoverRecord {
  const { earlier } = view;
  const seen = heartbeatTextsOf(view);
  const vms = [...view.vms.map((vm) => vmOf(vm, view)), ...handledElsewhere(view)];
  return {
    format: 1,
    id: view.id,
    clusterId: view.clusterId,
    kind: view.kind,
    failed: [...view.failed],
    owners: view.owners.map(({ host, from }) => ({ host, from: Math.floor(from) })),
    times: timesOf(view),
    fencing: Object.fromEntries(
      [...view.losses].map(([host, loss]) => [host, fencingText(loss, earlier?.fencing?.[host])]),
    ),
    ...(Object.keys(seen).length === 0 ? {} : { seen }),
    vms: vms.sort((a, b) => a.tier - b.tier),
    plan: mergePlans(earlier?.plan, view.plan),
    drill: view.drill,
    findings: [...view.findings],
  };
}

/** Returns when each step of the failover was reached. If several hosts failed, the earliest time counts. */
function timesOf(view: RecordView): FailoverRecord['times'] {
  const losses = [...view.losses.values()];
  // A host that is back no longer counts as lost, but the record must still show the loss. Its times then
  // come from the earlier record.
  const earlier = view.earlier?.times;
  const lostAt = earliest(losses.map(({ detectedAt }) => detectedAt)) ?? earlier?.detected;
  return {
    begun: Math.floor(view.begunAt),
    lastSeen: earliest(losses.map(({ lastSeenAt }) => lastSeenAt)) ?? earlier?.lastSeen,
    // A host that shuts down cleanly releases its disk before it leaves, so the mount can be the first sign
    // of the loss.
    detected: lostAt === undefined ? undefined : earliest([lostAt, view.mountedAt]),
    fenced: earliest(losses.map(({ fencedAt }) => fencedAt)) ?? earlier?.fenced,
    ...definedFields({
      mounted: wholeMs(view.mountedAt),
      planned: wholeMs(earlier?.planned ?? view.plannedAt),
      ended: wholeMs(view.endedAt),
    }),
  };
}

/** Returns the earliest of the times that are known, in whole milliseconds. */
function earliest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.floor(Math.min(...known));
}

/** The schema of a record accepts only whole milliseconds. */
const wholeMs = (time: number | undefined): number | undefined =>
  time === undefined ? undefined : Math.floor(time);

/** Returns, by host, the sentences that say what its heartbeats showed. The earlier record's text wins. */
function heartbeatTextsOf({ losses, earlier }: RecordView): Record<string, string> {
  const texts = [...losses].flatMap(([host, { seen }]) =>
    seen === undefined ? [] : [[host, seen] as const],
  );
  return { ...Object.fromEntries(texts), ...earlier?.seen };
}

/**
 * Returns the VMs that a previous owner reported, and whose quorum disk has moved to another host since. Once
 * this failover has ended, none of them is shown as pending.
 */
function handledElsewhere({ earlier, vms, endedAt }: RecordView): FailoverVm[] {
  const movedAway = (earlier?.vms ?? []).filter(({ uuid }) => !vms.some((vm) => vm.uuid === uuid));
  if (endedAt === undefined) return movedAway;
  return movedAway.map((vm): FailoverVm => {
    const attempts = vm.attempts.map(withOutcome);
    if (vm.outcome !== 'pending') return { ...vm, attempts };
    const reasons = [...vm.reasons, 'Another failover continued with it.'];
    return { ...vm, attempts, outcome: 'stays-down', reasons };
  });
}

/** Returns a copy of the start, with the outcome `unknown` if it had none. */
const withOutcome = (attempt: StartAttempt): StartAttempt => ({
  ...attempt,
  outcome: attempt.outcome ?? 'unknown',
});

/**
 * Merges two plans, and takes each VM from the first plan that had it. What later plans changed shows in the
 * VM's starts.
 */
function mergePlans(earlier: Plan | undefined, own: Plan | undefined): Plan | undefined {
  if (earlier === undefined || own === undefined) return earlier ?? own;
  const inEarlier = new Set(earlier.vms.map(({ uuid }) => uuid));
  return {
    ...earlier,
    failed: own.failed,
    vms: [...earlier.vms, ...own.vms.filter(({ uuid }) => !inEarlier.has(uuid))],
  };
}

/** Says how a host was lost. If the host is back, the text of the earlier record stays in front. */
function fencingText(loss: HostLoss, before: string | undefined): string {
  const text = lossText(loss);
  if (loss.state !== 'member' || before === undefined) return text;
  return before.endsWith(text) ? before : `${before}; ${text}`;
}

/** Says in a few words how a host was lost, for the record and the journal. */
export function lossText({ state, how, fencedAt }: HostLoss): string {
  switch (state) {
    case 'member':
      return how ?? 'it is back';
    case 'left':
      return shutDownCleanly;
    case 'unfenced':
      return 'not responding, not fenced';
    case 'fenced': {
      const at = fencedAt === undefined ? '' : ` at ${new Date(fencedAt).toISOString().slice(11, 19)} UTC`;
      return `${how ?? 'fenced'}${at}`;
    }
  }
}

/**
 * Returns the starts of a VM for the record. Only the start that the VM still waits for stays without an
 * outcome. The journals of owners that died can hold further starts without an outcome. The VM has moved on
 * from those starts, and how they ended will never be known.
 */
function ownAttempts(vm: RoundVm): StartAttempt[] {
  // `mayComeUpOn` is the host on which a start may still succeed, although the VM counts as down.
  const awaitedHost = vm.mayComeUpOn ?? (outcomeOf(vm) === 'pending' ? vm.host : undefined);
  const current = vm.attempts.findLast(({ host, outcome }) => host === awaitedHost && outcome === undefined);
  return vm.attempts.map((attempt) => (attempt === current ? { ...attempt } : withOutcome(attempt)));
}

/**
 * Returns the starts of a VM, including those that a previous owner `reported` in its record but could not
 * journal, because the quorum disk was full or had failed.
 */
function withReportedAttempts(vm: RoundVm, reported: readonly StartAttempt[]): StartAttempt[] {
  const countOn = (host: string, attempts: readonly StartAttempt[]): number =>
    attempts.filter((one) => one.host === host).length;
  // Starts are matched by counting them per host: the third reported start on a host is missing if the VM has
  // only two starts there.
  const missing = reported.filter(
    ({ host }, index) => countOn(host, reported.slice(0, index + 1)) > countOn(host, vm.attempts),
  );
  return [...ownAttempts(vm), ...missing.map(withOutcome)].sort((a, b) => a.startedAt - b.startedAt);
}

/** Returns the record's entry for one VM of the round. */
function vmOf(vm: RoundVm, { policy, endedAt, unixOffset, earlier }: RecordView): FailoverVm {
  const outcomeNow = outcomeOf(vm);
  // After the end of the failover, only VMs that had stayed down are tried again. During such a try, the VM
  // keeps the outcome `stays-down` and is marked as `trying`.
  const isTriedAgain = outcomeNow === 'pending' && endedAt !== undefined;
  const outcome = isTriedAgain ? 'stays-down' : outcomeNow;
  const runs = outcome === 'running' || outcome === 'running-elsewhere';
  const reportedAttempts = earlier?.vms.find(({ uuid }) => uuid === vm.uuid)?.attempts ?? [];
  const retry = isWaiting(vm) ? vm.retry : undefined;
  return {
    uuid: vm.uuid,
    name: vm.name,
    home: homeOf(vm),
    tier: vm.tier,
    // The tier may be gone, since each new try reads the policy again.
    tierName: policy.tiers[vm.tier]?.name ?? '',
    planned: vm.planned,
    attempts: withReportedAttempts(vm, reportedAttempts),
    outcome,
    ...definedFields({
      host: runs ? vm.host : undefined,
      runningAt: runs ? wholeMs(vm.runningAt) : undefined,
      deaths: copyUnlessEmpty(vm.deaths),
      ends: copyUnlessEmpty(vm.ends),
      forgivenAt: wholeMs(vm.forgivenAt),
      trying: isTriedAgain || isRequested(vm) ? (true as const) : undefined,
      nextTry: retry === undefined ? undefined : Math.floor(retry.at + unixOffset),
    }),
    reasons: [...vm.reasons],
    why: whyOf(vm),
    handedOver: isHandedOver(vm),
  };
}

const copyUnlessEmpty = <Item>(items: readonly Item[] | undefined): Item[] | undefined =>
  items === undefined || items.length === 0 ? undefined : [...items];

/** Returns what keeps the VM from running now, if anything does. */
function whyOf(vm: RoundVm): FailoverVm['why'] {
  if (vm.phase === 'refused') return notTrusted(vm);
  // In any other situation, `vm.why` may be left over from an earlier try.
  return vm.phase === 'down' || waitsForLock(vm) ? vm.why : undefined;
}

/**
 * True if an admin chose a host for the VM, and the VM will be tried there. If that host cannot take the VM,
 * the choice is dropped.
 */
const isRequested = (vm: RoundVm): boolean =>
  isWaiting(vm) && vm.chosen !== undefined && vm.mayComeUpOn === undefined;

function outcomeOf(vm: RoundVm): FailoverVm['outcome'] {
  switch (vm.phase) {
    case 'elsewhere':
      return 'running-elsewhere';
    case 'down':
      return 'stays-down';
    case 'refused':
      return 'refused';
    case 'not-wanted':
    case 'shut-down':
      return 'not-wanted';
    case 'running':
    case 'handed':
      return 'running';
    case 'to-check':
    case 'to-plan':
    case 'planned':
    case 'starting':
      return 'pending';
  }
}
