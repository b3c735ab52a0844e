import type { KnownHost } from '../../contract/console-api/membership.ts';
import { type MembershipDoubt, membershipDoubts } from '../../contract/console-api/membershipDoubts.ts';
import { selectClusters } from './clusters.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/** Only the host data that decides which host belongs to which cluster. */
export const selectKnownHosts = memoize(
  [
    (state: SiteState) => state.entries,
    (state: SiteState) => state.connections,
    (state: SiteState) => state.sections.system,
    (state: SiteState) => state.sections.cluster,
  ] as const,
  (entries, connections, system, cluster): KnownHost[] =>
    Object.values(entries).flatMap((entry) => {
      const connection = connections[entry.id];
      const sections = { system: system[entry.id], cluster: cluster[entry.id] };
      return connection === undefined ? [] : [{ entry, connection, sections }];
    }),
);

/** Why the core refuses to change a cluster, by cluster key. The core uses the same function. */
export const selectMembershipDoubts = memoize(
  [selectClusters, selectKnownHosts] as const,
  (clusters, hosts): Record<string, MembershipDoubt[]> =>
    Object.fromEntries(clusters.map(({ key, id }) => [key, id === null ? [] : membershipDoubts(hosts, id)])),
);
