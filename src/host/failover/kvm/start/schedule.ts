import type { Policy } from '../../../../contract/cluster/policy.ts';
import { lastOpenTier, type TierMember, withinStartLimit } from '../../shared/tiers.ts';
import { hasHung, isSettled, type RoundVm, runsSomewhere, waitsForLock } from '../model/roundVm.ts';

/*
 * This file decides which planned VMs a round starts now. The policy sorts VMs into tiers, which start one
 * after the other. A tier is open once all earlier tiers are ready, and only VMs of open tiers may start.
 */

/** What is known about the readiness of a tier. */
export interface TierReadiness {
  /** UUIDs of VMs whose guest agent answered, or that have no agent. */
  answered: ReadonlySet<string>;
}

/**
 * True if the next tier must wait for this VM. A tier waits for a start that hangs only until that start
 * first times out. It does not wait for a VM whose disk is locked.
 */
const holdsBack = (vm: RoundVm): boolean => !isSettled(vm) && !hasHung(vm) && !waitsForLock(vm);

/**
 * The tiers whose VMs may start now: the first one, and each further one once all tiers before it are ready.
 * `elsewhere` are VMs that other hosts start at the same time.
 */
export function openTiers(
  vms: readonly RoundVm[],
  policy: Policy,
  readiness: TierReadiness,
  now: number,
  elsewhere: readonly TierMember[] = [],
): ReadonlySet<number> {
  const members = vms.map(
    (vm): TierMember => ({
      tier: vm.tier,
      holdsBack: holdsBack(vm),
      // A running VM without `upSince` counts as up since long ago, so that it delays no tier.
      up: runsSomewhere(vm)
        ? { since: vm.upSince ?? 0, hasAnswered: readiness.answered.has(vm.uuid) }
        : undefined,
    }),
  );
  const last = lastOpenTier([...members, ...elsewhere], policy, now);
  return new Set([...policy.tiers.keys()].filter((tier) => tier <= last));
}

/** VMs of open tiers whose guest agents the next tier waits for. */
export function agentsToAsk(
  vms: readonly RoundVm[],
  policy: Policy,
  open: ReadonlySet<number>,
  { answered }: TierReadiness,
): RoundVm[] {
  const isLaterTierWaiting = vms.some((vm) => vm.phase === 'planned' && !open.has(vm.tier));
  if (!isLaterTierWaiting) return [];
  return vms.filter(
    (vm) =>
      open.has(vm.tier) &&
      policy.tiers[vm.tier]?.readiness.kind === 'guest-agent' &&
      runsSomewhere(vm) &&
      !answered.has(vm.uuid),
  );
}

/**
 * Returns the VMs to start now, sorted by tier and position. They are all in open tiers, and no host gets
 * more than `startsPerHost` starts at a time.
 */
export function nextStarts(
  vms: readonly RoundVm[],
  open: ReadonlySet<number>,
  startsPerHost: number,
): RoundVm[] {
  const starting = vms.filter(({ phase }) => phase === 'starting');
  const due = vms
    .filter((vm) => vm.phase === 'planned' && open.has(vm.tier) && !waitsForLock(vm))
    .sort((a, b) => a.tier - b.tier || (a.position ?? 0) - (b.position ?? 0));
  return withinStartLimit(due, starting, ({ host }) => host, startsPerHost);
}
