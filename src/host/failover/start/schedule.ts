import type { Policy, ReadinessCondition } from '../../../contract/cluster/policy.ts';
import { type BoardVm, hasHung, isSettled, runsSomewhere, waitsForLock } from '../model/board.ts';

/** What is known about the readiness of a tier. */
export interface TierReadiness {
  /** Uuids of VMs whose guest agent answered, or that have no agent. */
  answered: ReadonlySet<string>;
}

/**
 * True if the next tier must wait for this VM. It waits for a start that hangs only until that times out the
 * first time, and not for a lock.
 */
const holdsBack = (vm: BoardVm): boolean => !isSettled(vm) && !hasHung(vm) && !waitsForLock(vm);

/**
 * The tiers whose VMs may start now: the first one, and each further one once all tiers before it are ready.
 */
export function openTiers(
  vms: readonly BoardVm[],
  policy: Policy,
  readiness: TierReadiness,
  now: number,
): ReadonlySet<number> {
  const open = new Set<number>();
  for (const [tier, { readiness: condition }] of policy.tiers.entries()) {
    open.add(tier);
    const mine = vms.filter((vm) => vm.tier === tier && vm.phase !== 'not-wanted');
    if (mine.some(holdsBack) || !isReady(mine, condition, readiness, now)) break;
  }
  return open;
}

function isReady(
  vms: readonly BoardVm[],
  condition: ReadinessCondition,
  { answered }: TierReadiness,
  now: number,
): boolean {
  // VMs that a previous owner started were ready then, or have been waited for long enough.
  const running = vms.filter(runsSomewhere);
  const last = Math.max(0, ...running.map(({ upSince }) => upSince ?? 0));
  switch (condition.kind) {
    case 'started':
      return true;
    case 'guest-agent':
      return running.every(({ uuid }) => answered.has(uuid)) || now - last >= condition.timeoutS * 1000;
    case 'delay':
      return running.length === 0 || now - last >= condition.seconds * 1000;
  }
}

/** VMs of open tiers whose guest agents the next tier waits for. */
export function agentsToAsk(
  vms: readonly BoardVm[],
  policy: Policy,
  open: ReadonlySet<number>,
  { answered }: TierReadiness,
): BoardVm[] {
  const waits = vms.some((vm) => vm.phase === 'planned' && !open.has(vm.tier));
  if (!waits) return [];
  return vms.filter(
    (vm) =>
      open.has(vm.tier) &&
      policy.tiers[vm.tier]?.readiness.kind === 'guest-agent' &&
      runsSomewhere(vm) &&
      !answered.has(vm.uuid),
  );
}

/**
 * VMs to start now, in order: only those of open tiers, and no more than `startsPerHost` at a time on each
 * host.
 */
export function nextStarts(
  vms: readonly BoardVm[],
  open: ReadonlySet<number>,
  startsPerHost: number,
): BoardVm[] {
  const busy = new Map<string, number>();
  const count = (host: string): number => busy.get(host) ?? 0;
  for (const { phase, host } of vms) {
    if (phase === 'starting' && host !== undefined) busy.set(host, count(host) + 1);
  }
  const due = vms
    .filter((vm) => vm.phase === 'planned' && open.has(vm.tier) && !waitsForLock(vm))
    .sort((a, b) => a.tier - b.tier || (a.position ?? 0) - (b.position ?? 0));
  return due.filter(({ host }) => {
    if (host === undefined || count(host) >= startsPerHost) return false;
    busy.set(host, count(host) + 1);
    return true;
  });
}
