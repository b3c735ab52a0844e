import { type Cluster, selectClusters } from '../../../health/site/clusters.ts';
import type { ConsoleState } from '../state.ts';

/**
 * The cluster that this console added the host to, although the host reports none: its removal was interrupted,
 * and can be repeated. Null if there is none, or if that cluster does not work: then the cluster itself was being
 * removed, and only that can be repeated.
 */
export function selectFormerCluster(state: ConsoleState, hostId: string): Cluster | null {
  const pinned = state.entries[hostId]?.pinned;
  if (pinned === undefined || state.connections[hostId]?.state !== 'bare') return null;
  const cluster = selectClusters(state).find(({ id }) => id === pinned.clusterId);
  return cluster?.viewFrom.freshness === 'live' && cluster.view.quorate ? cluster : null;
}
