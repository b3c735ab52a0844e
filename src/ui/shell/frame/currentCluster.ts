import type { Cluster } from '../../../health/site/clusters.ts';
import type { Route } from '../../routes/routes.ts';

/** Key of the cluster that a screen belongs to. Null if it belongs to none. */
export function currentCluster(route: Route, clusters: Cluster[]): string | null {
  if ('key' in route) return route.key;
  if (!('hostId' in route)) return null;
  const cluster = clusters.find(({ hosts }) => hosts.some(({ host }) => host?.id === route.hostId));
  return cluster?.key ?? null;
}
