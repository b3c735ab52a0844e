import type { ClusterSection } from '../../../src/contract/cluster/clusterState.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { StateToPlan } from '../../../src/health/readiness/stateToPlan.ts';
import { isOnline, knownCluster } from './clusterRef.ts';

export type ClusterState = StateToPlan<HostView>;

/** Throws `not-found` if no host of this cluster is known. */
export function readClusterState(views: readonly HostView[], clusterId: string): ClusterState {
  const known = knownCluster(views, clusterId);
  const memberIds = new Set(known.ref.members.map(({ hostId }) => hostId));
  const ours = views.filter(
    ({ connection, entry, sections: { cluster } }) =>
      connection.state === 'online' && memberIds.has(entry.id) && cluster !== undefined && runs(cluster),
  );
  const trusted = ours.toSorted((a, b) => Number(isQuorate(b)) - Number(isQuorate(a)));
  const cluster = trusted[0]?.sections.cluster ?? null;
  const members = cluster === null ? null : new Map(cluster.members.map((one) => [one.name, one.online]));
  const byId = new Map(views.map((view) => [view.entry.id, view]));
  const section = policySection(trusted);
  return {
    id: clusterId,
    name: known.name,
    hosts: known.ref.members
      .map(({ nodeName, hostId }) => {
        const view = byId.get(hostId) ?? null;
        return {
          name: nodeName,
          view,
          online: view !== null && isOnline(view),
          member: members === null ? null : (members.get(nodeName) ?? false),
        };
      })
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    cluster,
    policy: section === null ? null : (section.policy ?? initialPolicy),
    maintenance: new Set(Object.keys(section?.maintenance ?? {})),
  };
}

const runs = (cluster: ClusterSection): boolean => cluster.engine === 'running';
const isQuorate = ({ sections }: HostView): boolean => sections.cluster?.quorate === true;

/**
 * Hosts with quorum come first, since one that lost it may have missed an edit. Among equals, the newest
 * policy wins.
 */
function policySection(trusted: readonly HostView[]) {
  const revision = (view: HostView): number => view.sections.policy?.policy?.revision ?? -1;
  const [best] = trusted
    .filter((view) => view.sections.policy !== undefined)
    .sort((a, b) => Number(isQuorate(b)) - Number(isQuorate(a)) || revision(b) - revision(a));
  return best?.sections.policy ?? null;
}
