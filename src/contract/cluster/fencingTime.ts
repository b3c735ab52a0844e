import type { ClusterSection } from './clusterState.ts';

/** Defaults for values that the cluster does not report. Measured on lab hosts, unless stated otherwise. */
const defaults = {
  /** SBD's default watchdog timeout. Its message timeout (`msgwait`) is twice that. */
  watchdogS: 5,
  /** Seconds beyond SBD's message timeout: with 10 s configured, 10.9 and 11.5 s were measured. */
  beyondWaitS: 1,
  /** A management board that cuts the power. Not measured: an order of magnitude. */
  agentS: 10,
} as const;

/**
 * Expected seconds to fence a host of this cluster, from its fencing method and timeouts. `cluster`: null if
 * nothing is known of it.
 */
export function expectedFencingS(cluster: Pick<ClusterSection, 'fencing' | 'timing'> | null): number {
  const { fencing, timing } = cluster ?? {};
  if (fencing?.method === 'agent') return defaults.agentS;
  const watchdogS = timing?.watchdogS ?? fencing?.watchdog.timeoutS ?? defaults.watchdogS;
  const configuredS = fencing?.method === 'sbd-watchdog' ? timing?.stonithWatchdogTimeoutS : timing?.msgwaitS;
  const waitS = configuredS === undefined || configuredS <= 0 ? 2 * watchdogS : configuredS;
  return waitS + defaults.beyondWaitS;
}

/** SBD distrusts a wait for the witness that is longer than its watchdog's timeout. */
export const witnessTimes = { timeoutMs: 3000, syncMs: 5000 };

/**
 * The longest round trip to the witness with which its vote comes in time. A host calls the witness at
 * intervals of 0.8 timeouts, and qnetd gives a silent host up after 1.5 intervals. The rest of `syncMs` must
 * suffice for two round trips: one takes the vote from the loser, and the next gives it to the survivor.
 */
export const longestWitnessDelayMs = Math.round(
  (witnessTimes.syncMs - 1.5 * 0.8 * witnessTimes.timeoutMs) / 2,
);

/**
 * Seconds after which the host that lost the vote of the witness has reset itself. With 5 s for both, the slowest of the
 * lab took 14.1 s from when the split was noticed.
 */
export const witnessWaitS = (watchdogS: number, consensusMs: number, syncMs = witnessTimes.syncMs): number =>
  Math.ceil(syncMs / 1000 + watchdogS + Math.max(6, 2 + consensusMs / 1000));

/** Pacemaker's fence agent in a cluster that has no device. */
export const askAdminAgent = 'fence_minime_admin';
