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
import { homeOf, isHandedOver, type RoundVm, waitsForLock } from './roundVm.ts';
import { notTrusted } from './why.ts';

/*
 * This file turns the state of a round into its record, which is what admins see of a failover in the
 * history.
 */

/** The parts of a round's state from which its record is made. */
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
  const losses = [...view.losses.values()];
  const earliest = (times: (number | undefined)[]): number | undefined => {
    const known = times.filter((time) => time !== undefined);
    return known.length === 0 ? undefined : Math.floor(Math.min(...known));
  };
  // A host that is back no longer counts as lost, but the record must still show the loss.
  const earlierTimes = view.earlier?.times;
  const lost = earliest(losses.map(({ detectedAt }) => detectedAt)) ?? earlierTimes?.detected;
  // A host that shuts down cleanly releases its disk before it leaves, so the mount can be the first sign of
  // the loss.
  const detected = lost === undefined ? undefined : earliest([lost, view.mountedAt]);
  const fenced = earliest(losses.map(({ fencedAt }) => fencedAt)) ?? earlierTimes?.fenced;
  const planned = earlierTimes?.planned ?? view.plannedAt;
  // `seen` says in sentences what the heartbeats of a lost host showed. The earlier record's text wins.
  const seenNow = [...view.losses].flatMap(([host, loss]) =>
    loss.seen === undefined ? [] : [[host, loss.seen] as const],
  );
  const seen = { ...Object.fromEntries(seenNow), ...view.earlier?.seen };
  const plan = planFrom(view.earlier?.plan, view.plan);
  return {
    format: 1,
    id: view.id,
    clusterId: view.clusterId,
    kind: view.kind,
    failed: [...view.failed],
    owners: view.owners.map(({ host, from }) => ({ host, from: Math.floor(from) })),
    times: {
      begun: Math.floor(view.begunAt),
      lastSeen: earliest(losses.map(({ lastSeenAt }) => lastSeenAt)) ?? earlierTimes?.lastSeen,
      detected,
      fenced,
      ...(view.mountedAt === undefined ? {} : { mounted: Math.floor(view.mountedAt) }),
      ...(planned === undefined ? {} : { planned: Math.floor(planned) }),
      ...(view.endedAt === undefined ? {} : { ended: Math.floor(view.endedAt) }),
    },
    fencing: Object.fromEntries(
      [...view.losses].map(([host, loss]) => [host, fencingText(loss, view.earlier?.fencing?.[host])]),
    ),
    ...(Object.keys(seen).length === 0 ? {} : { seen }),
    vms: [
      ...view.vms.map((vm) => {
        const reported = view.earlier?.vms.find(({ uuid }) => uuid === vm.uuid)?.attempts ?? [];
        return vmOf(vm, view, reported);
      }),
      ...handledElsewhere(view),
    ].sort((a, b) => a.tier - b.tier),
    plan,
    drill: view.drill,
    findings: [...view.findings],
  };
}

/**
 * Returns the VMs that a previous owner reported, and whose quorum disk has moved to another host since. Once
 * this failover has ended, none of them is shown as pending.
 */
function handledElsewhere({ earlier, vms, endedAt }: RecordView): FailoverVm[] {
  const left = (earlier?.vms ?? []).filter(({ uuid }) => !vms.some((vm) => vm.uuid === uuid));
  if (endedAt === undefined) return left;
  return left.map((vm) => ({
    ...vm,
    attempts: vm.attempts.map((one) => ({ ...one, outcome: one.outcome ?? ('unknown' as const) })),
    ...(vm.outcome === 'pending'
      ? { outcome: 'stays-down' as const, reasons: [...vm.reasons, 'Another failover continued with it.'] }
      : {}),
  }));
}

/**
 * Merges two plans, and takes each VM from the first plan that had it. What later plans changed shows in the
 * VM's starts.
 */
function planFrom(earlier: Plan | undefined, own: Plan | undefined): Plan | undefined {
  if (earlier === undefined || own === undefined) return earlier ?? own;
  const known = new Set(earlier.vms.map(({ uuid }) => uuid));
  return {
    ...earlier,
    failed: own.failed,
    vms: [...earlier.vms, ...own.vms.filter(({ uuid }) => !known.has(uuid))],
  };
}

/** Says how a host was lost. If the host is back, the text of the earlier record stays in front. */
function fencingText(loss: HostLoss, before: string | undefined): string {
  const text = lossText(loss);
  if (loss.state !== 'member' || before === undefined) return text;
  return before.endsWith(text) ? before : `${before}; ${text}`;
}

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
  const awaited = vm.mayComeUpOn ?? (outcomeOf(vm) === 'pending' ? vm.host : undefined);
  const current = vm.attempts.findLast(({ host, outcome }) => host === awaited && outcome === undefined);
  return vm.attempts.map((attempt) =>
    attempt === current ? { ...attempt } : { ...attempt, outcome: attempt.outcome ?? 'unknown' },
  );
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
  return [
    ...ownAttempts(vm),
    ...missing.map((attempt) => ({ ...attempt, outcome: attempt.outcome ?? ('unknown' as const) })),
  ].sort((a, b) => a.startedAt - b.startedAt);
}

function vmOf(
  vm: RoundVm,
  { policy, endedAt, unixOffset }: Pick<RecordView, 'policy' | 'endedAt' | 'unixOffset'>,
  reported: readonly StartAttempt[],
): FailoverVm {
  const outcomeNow = outcomeOf(vm);
  // After the end, only VMs that had stayed down are tried again. During such a try, the VM keeps that
  // outcome and is marked as `trying`.
  const isTriedAgain = outcomeNow === 'pending' && endedAt !== undefined;
  const outcome = isTriedAgain ? 'stays-down' : outcomeNow;
  const runs = outcome === 'running' || outcome === 'running-elsewhere';
  // In other phases, `vm.why` may be left over from an earlier try.
  const currentWhy = vm.phase === 'down' || waitsForLock(vm) ? vm.why : undefined;
  const why = vm.phase === 'refused' ? notTrusted(vm) : currentWhy;
  return {
    uuid: vm.uuid,
    name: vm.name,
    home: homeOf(vm),
    tier: vm.tier,
    // The tier may be gone, since each new try reads the policy again.
    tierName: policy.tiers[vm.tier]?.name ?? '',
    planned: vm.planned,
    attempts: withReportedAttempts(vm, reported),
    outcome,
    ...(runs && vm.host !== undefined ? { host: vm.host } : {}),
    ...(runs && vm.runningAt !== undefined ? { runningAt: Math.floor(vm.runningAt) } : {}),
    ...(vm.deaths === undefined || vm.deaths.length === 0 ? {} : { deaths: [...vm.deaths] }),
    ...(vm.ends === undefined || vm.ends.length === 0 ? {} : { ends: [...vm.ends] }),
    ...(vm.forgivenAt === undefined ? {} : { forgivenAt: Math.floor(vm.forgivenAt) }),
    ...(isTriedAgain || isRequested(vm) ? { trying: true as const } : {}),
    ...(isWaiting(vm) && vm.retry !== undefined ? { nextTry: Math.floor(vm.retry.at + unixOffset) } : {}),
    reasons: [...vm.reasons],
    why,
    handedOver: isHandedOver(vm),
  };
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
