import type { HostView } from './consoleApi.ts';
import type { MemberIdentity } from './inventory.ts';

/**
 * Decides who is a member of a cluster. Hosts report their membership themselves, and the ID of a cluster is
 * no secret. So a claim counts only if nothing contradicts it: another host, the other members, or the
 * identity that was stored at deployment or confirmation.
 */

/** What the console knows of a host in the inventory. */
export type KnownHost = Pick<HostView, 'entry' | 'connection'> & {
  sections: { [K in 'system' | 'cluster']?: HostView['sections'][K] | undefined };
};

export interface MemberClaim {
  nodeName: string;
  host: KnownHost;
  /**
   * True if the host itself reports this membership, now or in its last known state. False if only this
   * console remembers it.
   */
  isReported: boolean;
}

/**
 * Returns every host that claims, or is remembered, to belong to this cluster, the most trusted ones last. If
 * running members do not list a host, it is left out if it is only remembered, or if Corosync does not run on
 * it (because adding it failed, for instance).
 */
export function memberClaims(hosts: readonly KnownHost[], clusterId: string): MemberClaim[] {
  const memberLists = witnesses(hosts, clusterId).map(({ sections }) => namesIn(sections));
  return hosts
    .flatMap((host) => claimOf(host, clusterId) ?? [])
    .filter(({ isReported, host, nodeName }) => {
      const runs = isReported && host.sections.cluster?.engine === 'running';
      return runs || memberLists.length === 0 || memberLists.some((names) => names.has(nodeName));
    })
    .sort((a, b) => trust(a, clusterId) - trust(b, clusterId));
}

/**
 * Returns the member that the host claims to be. Null if it has not reported anything or belongs to no
 * cluster.
 */
export function identityOf({ sections, connection }: KnownHost): MemberIdentity | null {
  const { system, cluster } = sections;
  if (system === undefined || cluster?.id === undefined || cluster.engine === 'none') return null;
  const { nodeName, machineId } = system;
  const { hostKey } = connection;
  return { clusterId: cluster.id, nodeName, machineId, ...(hostKey === undefined ? {} : { hostKey }) };
}

/**
 * True if the host is the one that was deployed or confirmed. Always true for embedded hosts, since this
 * console created them and the keys that identify them.
 */
export function isConfirmed(host: KnownHost): boolean {
  const { pinned, embedded } = host.entry;
  const identity = identityOf(host);
  if (embedded === true) return true;
  return pinned !== undefined && identity !== null && identityChanges(pinned, identity).length === 0;
}

function claimOf(host: KnownHost, clusterId: string): MemberClaim | null {
  const { entry, sections, connection } = host;
  if (sections.system !== undefined) {
    const { nodeName } = sections.system;
    return sections.cluster?.id === clusterId ? { nodeName, host, isReported: true } : null;
  }
  const { pinned, lastKnown } = entry;
  if (pinned?.clusterId === clusterId) return { nodeName: pinned.nodeName, host, isReported: false };
  const remembered = connection.state !== 'bare' && lastKnown?.cluster?.id === clusterId;
  return remembered ? { nodeName: lastKnown.nodeName, host, isReported: false } : null;
}

function trust({ host, nodeName, isReported }: MemberClaim, clusterId: string): number {
  const { pinned } = host.entry;
  return (pinned?.clusterId === clusterId && pinned.nodeName === nodeName ? 2 : 0) + (isReported ? 1 : 0);
}

/** Connected hosts on which Corosync runs, so they know who belongs to the cluster. */
export const witnesses = (hosts: readonly KnownHost[], clusterId: string): KnownHost[] =>
  hosts.filter(
    ({ connection, sections: { cluster } }) =>
      connection.state === 'online' && cluster?.id === clusterId && cluster.engine === 'running',
  );

export const namesIn = ({ cluster }: KnownHost['sections']): Set<string> =>
  new Set(cluster?.members.map(({ name }) => name));

/**
 * Describes how the identity that a host reports differs from the stored one, one sentence per difference.
 */
export function identityChanges(before: MemberIdentity, now: MemberIdentity): string[] {
  const changes: [what: string, before: string | undefined, now: string | undefined][] = [
    ['cluster', before.clusterId, now.clusterId],
    ['host name', before.nodeName, now.nodeName],
    ['machine ID', before.machineId, now.machineId],
  ];
  // `known_hosts` may contain keys of several types, and a different one may be used next time. Each was
  // verified at login, so only keys of the same type are compared.
  const typeOf = (key: string | undefined) => key?.split(' ')[0];
  if (typeOf(before.hostKey) === typeOf(now.hostKey)) {
    changes.push(['SSH host key', before.hostKey, now.hostKey]);
  }
  return changes
    .filter(([, old, current]) => old !== current)
    .map(([what, old, current]) => `Its ${what} was ${old}, and is now ${current}.`);
}
