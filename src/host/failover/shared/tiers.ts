import type { Policy, ReadinessCondition } from '../../../contract/cluster/policy.ts';

/** What the tiers below a VM must know of it. */
export interface TierMember {
  tier: number;
  /** True while they must wait for its start. */
  holdsBack: boolean;
  /** Set if it runs. `hasAnswered`: its guest agent or VMware Tools respond, or need not. */
  up?: { since: number; hasAnswered: boolean } | undefined;
}

/** VMs of this tier and of those above it may start. Infinity once all tiers are ready. */
export function lastOpenTier(
  vms: readonly TierMember[],
  { tiers }: Pick<Policy, 'tiers'>,
  now: number,
): number {
  const waiting = tiers.findIndex(
    ({ readiness }, tier) =>
      !isReady(
        vms.filter((vm) => vm.tier === tier),
        readiness,
        now,
      ),
  );
  return waiting < 0 ? Number.POSITIVE_INFINITY : waiting;
}

function isReady(vms: readonly TierMember[], condition: ReadinessCondition, now: number): boolean {
  if (vms.some(({ holdsBack }) => holdsBack)) return false;
  const running = vms.flatMap(({ up }) => up ?? []);
  const last = Math.max(0, ...running.map(({ since }) => since));
  switch (condition.kind) {
    case 'started':
      return true;
    case 'guest-agent':
      return running.every(({ hasAnswered }) => hasAnswered) || now - last >= condition.timeoutS * 1000;
    case 'delay':
      return running.length === 0 || now - last >= condition.seconds * 1000;
  }
}

/** Those of `due` that may begin beside the VMs that are `starting`, in order. */
export function withinStartLimit<Vm>(
  due: readonly Vm[],
  starting: readonly Vm[],
  hostOf: (vm: Vm) => string | undefined,
  startsPerHost: number,
): Vm[] {
  const busy = starting.map(hostOf);
  return due.filter((vm) => {
    const host = hostOf(vm);
    if (host === undefined || busy.filter((each) => each === host).length >= startsPerHost) return false;
    busy.push(host);
    return true;
  });
}
