import type { ClusterSection } from '../../contract/cluster/clusterState.ts';
import type { Finding } from '../../contract/finding.ts';
import type { Cluster } from '../site/clusters.ts';

/**
 * Hosts that SBD may not be able to reset when they hang. One finding for all of them, since the hosts of a
 * cluster are usually alike. Its title names no host, so an acknowledgement stays valid while one of them is
 * unreachable.
 */
export function watchdogFindings({ hosts }: Cluster): Finding[] {
  const relying = hosts.flatMap(({ name, view }) =>
    view !== null && reliesOnSbd(view) ? [{ name, ...view.fencing.watchdog }] : [],
  );
  const without = relying.filter(({ device }) => device === undefined).map(({ name }) => name);
  const soft = relying.filter(({ softdog }) => softdog === true).map(({ name }) => name);
  return [
    ...(without.length === 0 ? [] : [noWatchdog(without)]),
    ...(soft.length === 0 ? [] : [onlySoftdog(soft)]),
  ];
}

/** False if a fence agent cuts the power: then the watchdog does not matter. */
function reliesOnSbd({ engine, fencing, problems }: ClusterSection): boolean {
  const isKnown = engine === 'running' && !problems.some(({ id }) => id === 'sbd-no-answer');
  return isKnown && fencing.enabled && ['sbd-disk', 'sbd-watchdog'].includes(fencing.method);
}

const noWatchdog = (names: readonly string[]): Finding => ({
  id: 'no-watchdog',
  severity: 'warning',
  title: 'Not every host has a watchdog',
  cause: `${names.join(', ')}: a host that hangs may not be reset. It could still write to the disks of its VMs after they have restarted elsewhere.`,
  remedy:
    'Turn on the hardware watchdog in the firmware of these hosts, then deploy again and choose it. If they have none, fence them through their management boards.',
});

const onlySoftdog = (names: readonly string[]): Finding => ({
  id: 'software-watchdog',
  severity: 'warning',
  title: 'Not every host has a hardware watchdog',
  cause: `${names.join(', ')}: softdog is part of the kernel that it watches. A host whose kernel hangs may not be reset.`,
  remedy:
    'Turn on the hardware watchdog in the firmware of these hosts, and have its driver loaded at boot. If they have none, fence them through their management boards.',
});
