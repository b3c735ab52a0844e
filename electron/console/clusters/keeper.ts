import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { VmwareSection } from '../../../src/contract/host-api/vmwareSection.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type MemberSession, onlineMembers, quorateMember } from './ask.ts';
import { findCluster, isOnline, knownCluster } from './clusterRef.ts';

const isKeeper = ({ sections: { vmware, cluster } }: HostView): boolean =>
  vmware?.keeper !== undefined && cluster?.quorate === true;

/** The host that looks after the ESXi hosts. While there is none, any host takes the calls that only change the settings. */
export function keeperMember(sessions: Sessions, clusterId: string): MemberSession {
  const cluster = findCluster(sessions.views(), clusterId);
  const keepers = onlineMembers(sessions, cluster).flatMap(({ name, session }) =>
    isKeeper(session.view()) ? [name] : [],
  );
  return quorateMember(sessions, cluster, (name) => keepers.length === 0 || keepers.includes(name));
}

/** What the keeper reports. If it is not connected, what another host does, which is only the settings. */
export function vmwareOf(views: readonly HostView[], clusterId: string): VmwareSection | undefined {
  const ids = new Set(knownCluster(views, clusterId).ref.members.map(({ hostId }) => hostId));
  const ours = views.filter((view) => ids.has(view.entry.id) && isOnline(view));
  const told = ours.find(isKeeper) ?? ours.find(({ sections }) => sections.vmware?.settings.hosts[0]);
  return told?.sections.vmware;
}

export const isEsxiHost = (views: readonly HostView[], clusterId: string, name: string): boolean =>
  vmwareOf(views, clusterId)?.settings.hosts.some((host) => host.name === name) === true;
