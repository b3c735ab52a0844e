import { type Cluster, selectClusters } from '../../../health/site/clusters.ts';
import { memoize } from '../../../health/site/memoize.ts';
import type { ConsoleState } from '../state.ts';

const noIds: ReadonlySet<string> = new Set();

/** Ids of the clusters that run inside Minime. */
const selectEmbeddedIds = memoize([(state: ConsoleState) => state.embedded] as const, (site) =>
  site === null ? noIds : new Set(site.clusters.map(({ id }) => id)),
);

/** The embedded clusters that the console knows, by name. */
export const selectEmbeddedClusters = memoize(
  [selectClusters, selectEmbeddedIds] as const,
  (clusters, ids): Cluster[] => clusters.filter((cluster) => isEmbedded(cluster, ids)),
);

/** True if the embedded hosts have no shared storage. */
export const selectEmbeddedSharesNothing = (state: ConsoleState): boolean =>
  selectEmbeddedClusters(state).some(({ view }) => view.sharesNothing === true);

/** Also true while the embedded site is not running: the inventory marks its hosts as embedded. */
function isEmbedded({ id, hosts }: Cluster, ids: ReadonlySet<string>): boolean {
  return (id !== null && ids.has(id)) || hosts.some(({ host }) => host?.embedded === true);
}
