import type { Cluster } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { texts } from '../texts/index.ts';

const { reasons } = texts.hosts;

/**
 * Why Minime cannot deploy to a host. Null if it can. This includes hosts of a cluster that Minime deployed:
 * running the same deployment again completes what is missing and leaves the rest alone. `bareEmbedded`: true
 * if the embedded hosts came without high availability.
 */
export function refusal(host: HostIdentity, cluster: Cluster | null, bareEmbedded: boolean): string | null {
  if (host.embedded && !bareEmbedded) return reasons.embedded;
  const { state, privilege } = host.connection;
  if (state === 'version-mismatch') return null;
  if (state !== 'bare' && state !== 'online') return reasons.notConnected;
  if (privilege === 'none') return reasons.noRoot;
  if (cluster !== null && cluster.id === null) return reasons.foreignCluster(cluster.name);
  return null;
}

/** True for a host that is only out of reach for the moment. */
const isReturning = ({ connection: { state } }: HostIdentity): boolean =>
  state === 'reconnecting' || state === 'connecting';

/**
 * Ids of the hosts proposed for a new cluster: all hosts without a cluster that can take part. Real and
 * embedded hosts never share a cluster. Real hosts are preferred if there are enough. A host that is already
 * selected stays so while its connection is interrupted: the cluster would be deployed without it.
 */
export function proposedHosts(
  free: readonly HostIdentity[],
  bareEmbedded: boolean,
  selected: readonly string[],
): string[] {
  const able = free.filter(
    (host) => refusal(host, null, bareEmbedded) === null || (selected.includes(host.id) && isReturning(host)),
  );
  const kinds = [able.filter(({ embedded }) => !embedded), able.filter(({ embedded }) => embedded)];
  return (kinds.find((hosts) => hosts.length > 1) ?? kinds.flat().slice(0, 1)).map(({ id }) => id);
}
