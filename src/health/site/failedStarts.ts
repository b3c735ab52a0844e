import { clusterKey } from './clusters.ts';
import { selectHosts } from './hosts.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/** Why VMs that should run on KVM do not, as live hosts report it. By "CLUSTER KEY/UUID". */
export const selectFailedStarts = memoize(
  [
    selectHosts,
    (state: SiteState) => state.sections.cluster,
    (state: SiteState) => state.sections.failover,
  ] as const,
  (hosts, clusters, failovers): Map<string, string> => {
    const reasons = new Map<string, string>();
    for (const { id } of Object.values(hosts).filter(({ freshness }) => freshness === 'live'))
      for (const { down = [], title, cause = '' } of failovers[id]?.problems ?? []) {
        // A finding about several VMs has a line for each.
        const lines = cause.split('\n');
        for (const { uuid, name } of down) {
          const own = lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2);
          reasons.set(`${clusterKey(clusters[id])}/${uuid}`, own ?? title);
        }
      }
    return reasons;
  },
);
