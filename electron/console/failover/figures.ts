import type { ClusterSection } from '../../../src/contract/cluster/clusterState.ts';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { expectedFencingS } from '../../../src/contract/cluster/fencingTime.ts';
import { leaseOf } from '../../../src/contract/cluster/storageLocks.ts';
import type { VmwareSection } from '../../../src/contract/host-api/vmwareSection.ts';
import type { TimeFigures } from '../../../src/planner/predictTimes.ts';

/**
 * Default values until this cluster has its own. Measured on lab hosts (docs/lab.md) unless another source is
 * named.
 */
export const experience = {
  /** Default in the deployment wizard. */
  tokenMs: 3_000,
  /** Added to the token timeout for each host beyond two. Source: corosync.conf(5), `token_coefficient`. */
  tokenPerHostMs: 650,
  /**
   * The consensus timeout as a multiple of the token timeout, which it follows. Source: corosync.conf(5). In
   * a test, 3.5 s were measured where 3.6 s were expected.
   */
  consensusPerToken: 1.2,
  /** From the end of fencing to the first start: 0.3 s to mount the disk, then survey and plan. */
  preparationS: 1,
  /** A small guest was reported running after about a second. */
  startS: 2,
  /** From running until the guest agent answers. An estimate of a server's boot time, not measured. */
  agentS: 20,
} as const;

/**
 * Expected durations in a cluster with this many hosts: medians of its past failovers if there are any,
 * otherwise default values.
 */
export function timeFigures(
  cluster: Pick<ClusterSection, 'fencing' | 'timing' | 'folderLocks'> | null,
  hostCount: number,
  records: readonly FailoverRecord[],
): TimeFigures {
  const failovers = records.filter((record) => record.kind === 'failover');
  const starts = startTimes(records);
  const anyStartS = median([...starts.values()].flat()) ?? experience.startS;
  return {
    detectionS: detectionS(cluster?.timing, hostCount),
    fencingS: median(failovers.flatMap(fencingSeconds)) ?? expectedFencingS(cluster),
    preparationS: median(failovers.flatMap(preparationSeconds)) ?? experience.preparationS,
    leaseS: leaseOf(cluster?.folderLocks ?? []),
    startS: (uuid) => median(starts.get(uuid) ?? []) ?? anyStartS,
    agentS: experience.agentS,
  };
}

/** Seconds until another host breaks the locks of a dead one. Sources: VMware's KB 330024 and 1007909, and the lease of Linux. */
const lockS: Partial<Record<string, number>> = { vmfs: 16, nfs: 35, nfs41: 90 };

/** For ESXi hosts: they are suspected after 20 s and not fenced. The first start waits for their locks. Not measured on a real host. */
export function esxiFigures(site: VmwareSection | undefined, failed: readonly string[]): TimeFigures {
  const waits = (site?.keeper?.hosts ?? []).flatMap(({ name, state }) => {
    if (state === undefined || !failed.includes(name)) return [];
    const used = new Set(
      state.vms.flatMap(({ power, needs }) => (power === 'on' ? (needs?.datastores ?? []) : [])),
    );
    return state.datastores.filter(({ id }) => used.has(id)).map(({ type }) => lockS[type] ?? 0);
  });
  const { preparationS, startS, agentS } = experience;
  return {
    detectionS: 20,
    fencingS: 0,
    preparationS: preparationS + Math.max(0, ...waits),
    startS: () => startS,
    agentS,
  };
}

function detectionS(timing: ClusterSection['timing'], hostCount: number): number {
  const proposed = experience.tokenMs + experience.tokenPerHostMs * Math.max(0, hostCount - 2);
  const tokenMs = timing?.tokenMs ?? proposed;
  return (tokenMs + (timing?.consensusMs ?? experience.consensusPerToken * tokenMs)) / 1000;
}

function fencingSeconds({ times: { detected, fenced } }: FailoverRecord): number[] {
  return seconds(detected, fenced);
}

function preparationSeconds({ times: { fenced }, vms }: FailoverRecord): number[] {
  const starts = vms.flatMap((vm) => vm.attempts.map((attempt) => attempt.startedAt));
  return starts.length === 0 ? [] : seconds(fenced, Math.min(...starts));
}

/** Seconds that each successful start took, by VM uuid. */
function startTimes(records: readonly FailoverRecord[]): Map<string, number[]> {
  const times = new Map<string, number[]>();
  for (const { uuid, attempts } of records.flatMap((record) => record.vms)) {
    for (const { startedAt, endedAt, outcome } of attempts) {
      if (outcome !== 'running') continue;
      times.set(uuid, [...(times.get(uuid) ?? []), ...seconds(startedAt, endedAt)]);
    }
  }
  return times;
}

/** Empty if one of the times is missing, or if the clock was set back in between. */
function seconds(from: number | undefined, to: number | undefined): number[] {
  return from === undefined || to === undefined || to < from ? [] : [(to - from) / 1000];
}

export function median(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle];
  const lower = sorted[middle - 1];
  return sorted.length % 2 === 0 && upper !== undefined && lower !== undefined ? (lower + upper) / 2 : upper;
}
