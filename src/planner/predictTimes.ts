import type { Plan, PlannedStart } from '../contract/cluster/plan.ts';
import type { Policy, ReadinessCondition } from '../contract/cluster/policy.ts';

/** Durations in seconds, measured in this cluster or else taken from experience. */
export interface TimeFigures {
  /** From the failure until the other hosts are sure that the host is lost. */
  detectionS: number;
  /** From then until the host is confirmed to be off. */
  fencingS: number;
  /** From then until the first start: mounting, survey, plan. */
  preparationS: number;
  /** From the failure until the storage releases the locks of the failed host. 0 or absent if it does so at once. */
  leaseS?: number;
  /** From the start of a VM (UUID) until the hypervisor reports it as running. */
  startS: (uuid: string) => number;
  /** From then until its guest agent answers. */
  agentS: number;
}

export interface PredictedTimes {
  /** Seconds from the failure until the first start. */
  startsAfterS: number;
  /** Set if it is the storage's lease that the first start waits for. */
  leaseS?: number;
  /** By VM UUID: seconds from the failure until it runs. */
  startedAtS: Record<string, number>;
}

/**
 * Estimates when the VMs of a plan run if nothing goes wrong: tier by tier, each VM as soon as its host has a
 * free start slot.
 */
export function predictTimes(plan: Plan, policy: Policy, figures: TimeFigures): PredictedTimes {
  const { leaseS = 0 } = figures;
  const fencedS = figures.detectionS + figures.fencingS;
  const startsAfterS = Math.max(fencedS + figures.preparationS, leaseS);
  const startedAtS: Record<string, number> = {};
  const starts = plan.vms.filter((vm) => vm.outcome === 'start').sort((a, b) => a.position - b.position);
  let tierBeginsS = startsAfterS;
  for (const [tier, { readiness }] of policy.tiers.entries()) {
    const mine = starts.filter((vm) => vm.tier === tier);
    if (mine.length === 0) continue;
    const lastRunsS = startTier(mine, tierBeginsS, policy.failover.startsPerHost, figures.startS, startedAtS);
    tierBeginsS = lastRunsS + pauseAfter(readiness, figures);
  }
  return { startsAfterS, startedAtS, ...(leaseS > fencedS ? { leaseS } : {}) };
}

/** Stores the time at which each VM of a tier runs in `startedAtS`, and returns that of the last one. */
function startTier(
  vms: readonly PlannedStart[],
  beginsS: number,
  startsPerHost: number,
  startS: TimeFigures['startS'],
  startedAtS: Record<string, number>,
): number {
  /** By host: when each of its start slots is free again. */
  const places = new Map<string, number[]>();
  let lastRunsS = beginsS;
  for (const { uuid, host } of vms) {
    const free = places.get(host) ?? Array.from({ length: startsPerHost }, () => beginsS);
    places.set(host, free);
    const place = free.indexOf(Math.min(...free));
    const runsS = (free[place] ?? beginsS) + startS(uuid);
    free[place] = runsS;
    startedAtS[uuid] = runsS;
    lastRunsS = Math.max(lastRunsS, runsS);
  }
  return lastRunsS;
}

/** Seconds between the last VM of a tier running and the start of the next tier. */
function pauseAfter(readiness: ReadinessCondition, { agentS }: TimeFigures): number {
  switch (readiness.kind) {
    case 'started':
      return 0;
    case 'guest-agent':
      return Math.min(agentS, readiness.timeoutS);
    case 'delay':
      return readiness.seconds;
  }
}
