import { initialPolicy, type Policy } from '../../../contract/cluster/policy.ts';
import type { PolicySection } from '../../../contract/host-api/hostState.ts';
import { type Cluster, isPaused, selectClusters } from '../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { memoize } from '../../../health/site/memoize.ts';
import type { ConsoleState } from '../state.ts';

/** The policy of a cluster, as reported by its most trustworthy host. */
export interface PolicyInForce {
  policy: Policy;
  /** True if no admin has edited it yet: `policy` has the defaults. */
  initial: boolean;
  section: PolicySection;
  from: HostIdentity;
  /** False if no online, quorate host of the cluster reports it: it may have changed since. */
  live: boolean;
  /** True if a connected host reports it, but a pause of high availability keeps it from being changed. */
  isPaused: boolean;
}

/** By cluster key. Clusters without a reported policy are absent. */
export const selectPolicies = memoize(
  [
    selectClusters,
    (state: ConsoleState) => state.sections.policy,
    (state: ConsoleState) => state.lastHeardAt,
  ] as const,
  (clusters, sections, lastHeardAt): Record<string, PolicyInForce> =>
    Object.fromEntries(
      clusters.flatMap((cluster) => {
        const best = mostTrusted(cluster, sections, lastHeardAt);
        return best === null ? [] : [[cluster.key, best]];
      }),
    ),
);

/**
 * Revisions only grow. Among online, quorate hosts the latest revision is right, because the others have not
 * read it yet; one that may be changed is preferred, because the core asks that one. If there are none, the host
 * heard last is trusted.
 */
function mostTrusted(
  cluster: Cluster,
  sections: Record<string, PolicySection>,
  lastHeardAt: Record<string, number | null>,
): PolicyInForce | null {
  const told = cluster.hosts.flatMap(({ host, view }) => {
    const section = host === null ? undefined : sections[host.id];
    if (host === null || section === undefined) return [];
    const live = host.freshness === 'live' && view?.quorate === true;
    return [
      { host, section, live, heard: lastHeardAt[host.id] ?? 0, revision: section.policy?.revision ?? -1 },
    ];
  });
  const [best] = told.sort(
    (a, b) =>
      Number(b.live) - Number(a.live) ||
      (a.live
        ? b.revision - a.revision || Number(isChangeable(b)) - Number(isChangeable(a)) || b.heard - a.heard
        : b.heard - a.heard || b.revision - a.revision),
  );
  if (best === undefined) return null;
  return {
    policy: best.section.policy ?? initialPolicy,
    initial: best.section.policy === null,
    section: best.section,
    from: best.host,
    live: best.live && !isPaused(cluster),
    isPaused: isPaused(cluster) && best.host.freshness === 'live',
  };
}

const isChangeable = ({ host }: { host: HostIdentity }): boolean => host.connection.privilege !== 'none';
