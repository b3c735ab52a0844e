import type { ClusterSection } from '../../contract/cluster/clusterState.ts';
import { watchdogVerdict } from '../../contract/cluster/watchdogTest.ts';
import type { Finding } from '../../contract/finding.ts';
import type { Cluster } from '../site/clusters.ts';

/**
 * Hosts that SBD may not be able to reset when they hang. One finding for all of them, since the hosts of a
 * cluster are usually alike. Its title names no host, so an acknowledgement stays valid while one of them is
 * unreachable.
 */
export function watchdogFindings({ hosts }: Cluster): Finding[] {
  const relying = hosts.flatMap(({ name, view }) =>
    view !== null && reliesOnSbd(view)
      ? [{ name, method: view.fencing.method, ...view.fencing.watchdog }]
      : [],
  );
  const without = relying.filter(({ device }) => device === undefined).map(({ name }) => name);
  const soft = relying.filter(({ softdog }) => softdog === true).map(({ name }) => name);
  const untested = relying
    .filter(
      ({ method, device, test }) => method === 'sbd-watchdog' && device !== undefined && test === undefined,
    )
    .map(({ name }) => name);
  // A broken watchdog also breaks the fencing by poison pill of a host that hangs.
  const failed = relying.flatMap(({ name, test }) =>
    test === undefined || test.outcome === 'passed' ? [] : watchdogVerdict(name, test),
  );
  return [
    ...failed,
    ...(untested.length === 0 ? [] : [notTested(untested)]),
    ...(without.length === 0 ? [] : [noWatchdog(without)]),
    ...(soft.length === 0 ? [] : [onlySoftdog(soft)]),
  ];
}

/** False if a fence agent cuts the power: then the watchdog does not matter. */
function reliesOnSbd({ engine, fencing, problems }: ClusterSection): boolean {
  const isKnown = engine === 'running' && !problems.some(({ id }) => id === 'sbd-no-answer');
  return isKnown && fencing.enabled && ['sbd-disk', 'sbd-watchdog'].includes(fencing.method);
}

const notTested = (names: readonly string[]): Finding => ({
  id: 'watchdog-not-tested',
  severity: 'warning',
  title: 'Not every watchdog has been tested',
  cause: `${names.join(', ')}: nothing has shown that the watchdog resets the host, and this cluster has no other fencing. If it does not, the VMs of a host that hangs run twice. A fence test does not use the watchdog.`,
  remedy:
    'Put each of these hosts into maintenance in turn, and test its watchdog: in the console, or with vmcl test-watchdog on another host.',
});

const noWatchdog = (names: readonly string[]): Finding => ({
  id: 'no-watchdog',
  severity: 'warning',
  title: 'Not every host has a watchdog',
  cause: `${names.join(', ')}: a host that hangs may not be reset. It could still write to the disks of its VMs after they have restarted elsewhere.`,
  remedy:
    'Turn on the hardware watchdog in the firmware of these hosts, then deploy again. If they have none, choose their management boards under “Change the fencing”.',
});

const onlySoftdog = (names: readonly string[]): Finding => ({
  id: 'software-watchdog',
  severity: 'warning',
  title: 'Not every host has a hardware watchdog',
  cause: `${names.join(', ')}: softdog is part of the kernel that it watches. A host whose kernel hangs may not be reset.`,
  remedy:
    'Turn on the hardware watchdog in the firmware of these hosts, and have its driver loaded at boot. If they have none, fence them through their management boards.',
});
