import { quickWorkMs } from '../../../src/contract/backups/backupWork.ts';
import type { ClusterSection } from '../../../src/contract/cluster/clusterState.ts';
import { refusedInPause } from '../../../src/contract/cluster/pause.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type {
  HostCallName,
  HostCallParams,
  HostCallResult,
} from '../../../src/contract/host-api/hostProtocol.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { HostCallOptions } from '../sessions/vmclClient.ts';
import { findCluster, isOnline, type KnownCluster, requireMember } from './clusterRef.ts';

/**
 * Time for a host to answer. What the call starts continues on the host, which reports it in its sections.
 */
const ANSWER_MS = 30_000;
/** A host that waits for a repository gives up first, and reports why. */
const answerMsOf = (name: HostCallName): number => (name.startsWith('backup.') ? quickWorkMs : 0) + ANSWER_MS;

export interface MemberSession {
  name: string;
  session: HostSession;
}

/** The connected hosts of a cluster. */
export function onlineMembers(sessions: Sessions, cluster: KnownCluster): MemberSession[] {
  const online = new Set(
    sessions
      .views()
      .filter(isOnline)
      .map((view) => view.entry.id),
  );
  return cluster.ref.members
    .filter(({ hostId }) => online.has(hostId))
    .map(({ nodeName, hostId }) => ({ name: nodeName, session: sessions.get(hostId) }));
}

const isReadOnly = ({ session }: MemberSession): boolean => session.view().entry.readOnly === true;

export const clusterSeenBy = ({ session }: MemberSession): ClusterSection | undefined =>
  session.view().sections.cluster;

/** The connected hosts, with or without quorum. Those that this console may change come first. */
export const changeableFirst = (sessions: Sessions, cluster: KnownCluster): MemberSession[] =>
  onlineMembers(sessions, cluster).toSorted((a, b) => Number(isReadOnly(a)) - Number(isReadOnly(b)));

/** Throws `conflict` if high availability is paused, unless some hosts have resumed it without the others. */
export function mustNotBePaused(views: readonly (ClusterSection | undefined)[]): void {
  const failsOver = views.some((view) => view?.quorate === true && view.pause === undefined);
  if (!failsOver && views.some((view) => view?.pause !== undefined)) throw new MinimeError(refusedInPause);
}

/**
 * A connected host that has quorum, so that its actions apply to the whole cluster. If possible, one that this console
 * may change. Throws `unreachable` if there is none, and `conflict` during a pause.
 */
export function quorateMember(
  sessions: Sessions,
  cluster: KnownCluster,
  isSuitable: (name: string) => boolean = () => true,
): MemberSession {
  const members = changeableFirst(sessions, cluster);
  mustNotBePaused(members.map(clusterSeenBy));
  const found = members.find(({ name, session }) => {
    const section = session.view().sections.cluster;
    return section?.engine === 'running' && section.quorate && isSuitable(name);
  });
  if (found !== undefined) return found;
  throw new MinimeError({
    kind: 'unreachable',
    message: `No host of ${cluster.name} that holds quorum is connected.`,
    remedy: 'Connect to a host of the part of the cluster that has quorum, then try again.',
  });
}

/**
 * Calls one host of a cluster, by node name. Rejects with `not-found`, `unreachable` or the host's own error.
 */
export async function askMember<K extends HostCallName>(
  sessions: Sessions,
  clusterId: string,
  node: string,
  name: K,
  params: HostCallParams<K>,
  options: HostCallOptions = {},
): Promise<HostCallResult<K>> {
  return await ask(memberSession(sessions, clusterId, node), name, params, options);
}

/** The session of one host of a cluster, by node name. Throws `not-found` or `unreachable`. */
export function memberSession(sessions: Sessions, clusterId: string, node: string): HostSession {
  const cluster = findCluster(sessions.views(), clusterId);
  requireMember(cluster, node);
  const member = cluster.ref.members.find(({ nodeName }) => nodeName === node);
  const known = sessions.views().some((view) => view.entry.id === member?.hostId);
  if (member === undefined || !known) {
    throw new MinimeError({
      kind: 'unreachable',
      host: node,
      message: `${node} is not in the inventory of this console.`,
      remedy: `Add ${node} to the console, then try again.`,
    });
  }
  return sessions.get(member.hostId);
}

export async function ask<K extends HostCallName>(
  session: HostSession,
  name: K,
  params: HostCallParams<K>,
  options: HostCallOptions = {},
): Promise<HostCallResult<K>> {
  return await session.vmcl().call(name, params, { timeoutMs: answerMsOf(name), ...options });
}
