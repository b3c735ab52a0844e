import type { Finding } from '../../../../contract/finding.ts';
import { memoize } from '../../memoize.ts';
import type { ConsoleState } from '../../state.ts';
import { selectClusters } from '../clusters.ts';

interface VmwareProblem {
  finding: Finding;
  clusterKey: string;
}

let last: VmwareProblem[] = [];

/** What connected keepers report. Their section changes with every load figure, but this only with the problems. */
export const selectVmwareProblems = memoize(
  [selectClusters, (state: ConsoleState) => state.sections.vmware] as const,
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
