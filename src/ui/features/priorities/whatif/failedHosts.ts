import { isActive } from '../../../../contract/vm/vm.ts';
import type { PolicyHost, PolicyVm } from '../members.ts';

/** Number of VMs that run on each host, by the host's name. */
export function runningByHost(rows: readonly PolicyVm[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { runningOn, state } of rows) {
    if (!isActive(state)) continue;
    for (const { name } of runningOn) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

/**
 * The hosts that fail in the forecast: the selected ones that are still in the cluster, or by default the
 * Linux host with most VMs.
 */
export function failedHosts(
  chosen: readonly string[] | null,
  hosts: readonly Pick<PolicyHost, 'name' | 'isEsxi'>[],
  running: ReadonlyMap<string, number>,
): string[] {
  if (chosen !== null) return chosen.filter((host) => hosts.some(({ name }) => name === host));
  const [busiest] = hosts.toSorted(
    (a, b) => Number(a.isEsxi) - Number(b.isEsxi) || (running.get(b.name) ?? 0) - (running.get(a.name) ?? 0),
  );
  return busiest === undefined ? [] : [busiest.name];
}
