import type { Finding } from '../../contract/finding.ts';
import { selectClusters } from '../site/clusters.ts';
import { memoize } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';

interface VmwareProblem {
  finding: Finding;
  clusterKey: string;
}

let last: VmwareProblem[] = [];

/** What connected keepers report. Their section changes with every load figure, but this only with the problems. */
export const selectVmwareProblems = memoize(
  [selectClusters, (state: SiteState) => state.sections.vmware] as const,
  (clusters, sections): VmwareProblem[] => {
    const now = clusters.flatMap(({ key: clusterKey, hosts }) =>
      hosts
        .flatMap(({ host }) => (host?.freshness === 'live' ? (sections[host.id]?.problems ?? []) : []))
        .map((finding) => ({ finding, clusterKey })),
    );
    if (JSON.stringify(now) !== JSON.stringify(last)) last = now;
    return last;
  },
);
