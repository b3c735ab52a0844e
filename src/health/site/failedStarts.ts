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
      for (const { down = [], title } of failovers[id]?.problems ?? [])
        for (const { uuid, reason = title } of down)
          reasons.set(`${clusterKey(clusters[id])}/${uuid}`, reason);
    return reasons;
  },
);
