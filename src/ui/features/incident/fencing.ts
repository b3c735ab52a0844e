import { lastFencing } from '../../../contract/cluster/clusterState.ts';
import type { Incident } from '../../../health/problems/incidents.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { UnfencedHost } from '../../../health/site/failovers.ts';

/** Fencing is overdue after this many times its usual duration. */
const overdueFactor = 2;

export interface FencingProgress {
  /** Seconds since the other hosts noticed the failure. */
  elapsedS: number;
  isOverdue: boolean;
}

/**
 * `seenAt`: when this console first showed the failure. Used if `lostAt` is later, since the clocks of a host
 * and of the console agree only to within seconds. Times are in Unix milliseconds.
 */
export function fencingProgress(
  { lostAt }: Pick<UnfencedHost, 'lostAt'>,
  { expectedS, seenAt, now }: { expectedS: number; seenAt: number; now: number },
): FencingProgress {
  const elapsedS = Math.max(0, Math.floor((now - Math.min(lostAt ?? seenAt, seenAt)) / 1000));
  return { elapsedS, isOverdue: elapsedS >= overdueFactor * expectedS };
}

/**
 * True if it would help that the admin confirms the host as off. While fencing is in progress there is
 * nothing to do, and an admin who is offered the button each time learns to press it. A host that answers is
 * not off.
 */
export function needsConfirmation({ fencing }: UnfencedHost, isOverdue: boolean): boolean {
  switch (fencing) {
    case 'under-way':
      return isOverdue;
    case 'no-quorum':
    case 'runs-on':
    case 'alive':
      return false;
    case 'failed':
    case 'left':
    case 'unproved':
    case 'awaited':
      return true;
  }
}

/** Once a host is fenced, the failover of its VMs begins within seconds. */
const beginsWithinMs = 120_000;

/**
 * The incident as it is now. Hosts report nothing about a failover that does not begin, for example because no host can
 * mount the quorum disk. Its VMs must not look as if they were being restarted.
 */
export function incidentNow(incident: Incident, { view, viewFrom }: Cluster, now: number): Incident {
  const { stage, failover, hosts } = incident;
  if (stage !== 'restarting' || failover !== null) return incident;
  const fencedAt = lastFencing(view.fencing.history, hosts[0] ?? '')?.at ?? 0;
  const elapsedMs = now + (viewFrom.connection.clockAheadMs ?? 0) - fencedAt;
  return view.quorate && elapsedMs < beginsWithinMs ? incident : { ...incident, stage: 'gone' };
}
