import type { ErrorInfo } from '../errors.ts';
import type { Finding } from '../finding.ts';
import type { ClusterSection, WatchdogTest } from './clusterState.ts';
import { bringBackVotes, needsEveryVote } from './lastVote.ts';

/** The times of a test, in seconds after SBD was stopped. */
export function watchdogTestTimes(timeoutS: number): { limitS: number; patienceS: number } {
  return {
    // The cluster's wait for a silent host is mostly used up until that host notices its own trouble. What is
    // left for the watchdog is its timeout, and about a second (`watchdogWaitS`, `sbdTimes`).
    limitS: timeoutS + 1,
    // Long enough to tell a slow watchdog from a dead one.
    patienceS: 4 * timeoutS,
  };
}

type Cluster = Pick<ClusterSection, 'engine' | 'quorate' | 'votes' | 'witness' | 'members' | 'fencing'>;

/** Why the cluster cannot spare `target` for a test now, as one of its hosts sees it. */
export function clusterObstacle(target: string, cluster: Cluster): ErrorInfo | undefined {
  const { engine, quorate, members, fencing } = cluster;
  const refusal = (cause: string, remedy: string): ErrorInfo => notTestable(target, cause, remedy);
  if (engine !== 'running' || members.every(({ pacemaker }) => pacemaker === undefined))
    return refusal(
      'The cluster engine is stopped, and with it SBD, which feeds the watchdog.',
      'If high availability is paused, resume it. Otherwise start the engine on all hosts: systemctl start pacemaker.',
    );
  if (!fencing.enabled || !fencing.method.startsWith('sbd'))
    return refusal(
      'SBD does not fence the hosts of this cluster, so nothing relies on a watchdog.',
      'Use "Test fencing" instead. If fencing is switched off, switch it on first.',
    );
  if (!quorate) return refusal('The cluster has no quorum.', 'Bring back hosts or the links to them.');
  const online = members.filter((member) => member.online).map(({ name }) => name);
  if (!online.includes(target))
    return refusal(`${target} is not in the cluster now.`, 'Start it, and wait until it has joined.');
  if (online.length < 2)
    return refusal('No other host is up to measure the time.', 'Bring another host into the cluster first.');
  // A host that has booted fast is a member already, and is reset once more when its fencing ends.
  const fenced = fencing.history.find(({ outcome }) => outcome === 'pending')?.target;
  if (fenced !== undefined)
    return refusal(`${fenced} is being fenced.`, 'Wait until that has ended, as the Overview shows.');
  if (needsEveryVote(cluster))
    return refusal('Without its vote, the other hosts would lose quorum.', bringBackVotes(cluster));
  return undefined;
}

/** Why `target` itself is not fit for a test. `vms`: the names of those that run on it. */
export function hostObstacle(
  target: string,
  { device }: ClusterSection['fencing']['watchdog'],
  vms: readonly string[],
): ErrorInfo | undefined {
  if (device === undefined)
    return notTestable(
      target,
      `SBD runs without a watchdog on ${target}.`,
      'Turn on the hardware watchdog in its firmware, then deploy again. If it is another device, choose it under “Change the fencing”.',
    );
  if (vms.length === 0) return undefined;
  return notTestable(
    target,
    `The reset would end the VMs that run there: ${vms.slice(0, 5).join(', ')}${vms.length > 5 ? ' and more' : ''}.`,
    `Put ${target} into maintenance, which moves its VMs away. Shut down those that cannot move.`,
  );
}

export const notTestable = (target: string, cause: string, remedy: string): ErrorInfo => ({
  kind: 'conflict',
  message: `The watchdog of ${target} cannot be tested now.`,
  cause,
  remedy,
});

/** What a test has shown, for the admin. */
export function watchdogVerdict(host: string, { outcome, seconds, limitS, identity }: WatchdogTest): Finding {
  const watchdog = `The watchdog of ${host}${identity === undefined ? '' : ` (${identity})`}`;
  if (outcome === 'passed') {
    const title = `${watchdog} reset it after ${seconds.toFixed(1)} s, within the ${limitS} s that the cluster counts on.`;
    return { id: 'watchdog-tested', severity: 'ok', host, title };
  }
  return {
    id: 'watchdog-test-failed',
    severity: 'error',
    host,
    title: `${watchdog} did not reset it${outcome === 'late' ? ' in time' : ''}.`,
    cause: `${host} still ran ${seconds.toFixed(1)} s after SBD had stopped feeding the watchdog, and the cluster counts on ${limitS} s. If it hangs, its VMs may run twice.`,
    remedy: `Keep VMs off ${host} by putting it into maintenance. Turn on the watchdog in its firmware, or choose another watchdog under “Change the fencing”, and repeat the test. If none works, fence the hosts through their management boards.`,
  };
}
