import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { memberClaims } from '../../../src/contract/console-api/membership.ts';
import { membershipDoubts } from '../../../src/contract/console-api/membershipDoubts.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { ClusterRef } from '../deploy/index.ts';

export interface KnownCluster {
  ref: ClusterRef;
  name: string;
}

/**
 * The cluster with this id, for operations that change it. Throws `not-found`. Throws `conflict` while there
 * is any doubt about the membership that a host claims: otherwise an operation could pick an impostor as a
 * member.
 */
export function findCluster(views: readonly HostView[], clusterId: string): KnownCluster {
  return withoutDoubt(knownCluster(views, clusterId), views);
}

/**
 * The same, for an update of the host program and for removal, which work without it. If the programs of all hosts are
 * of another version or half removed, and report nothing, the members are those that this console remembers.
 */
export function findRememberedCluster(views: readonly HostView[], clusterId: string): KnownCluster {
  const remembered = views.find(({ entry }) => entry.lastKnown?.cluster?.id === clusterId)?.entry.lastKnown;
  return withoutDoubt(knownCluster(views, clusterId, remembered?.cluster?.name), views);
}

function withoutDoubt(cluster: KnownCluster, views: readonly HostView[]): KnownCluster {
  const { clusterId } = cluster.ref;
  const doubts = membershipDoubts(views, clusterId).map(({ finding }) => finding);
  const [first] = doubts;
  if (first === undefined) return cluster;
  throw new MinimeError({
    kind: 'conflict',
    host: first.host,
    message: `Nothing was done, because it is not confirmed which hosts belong to ${cluster.name}.`,
    cause: doubts.map(({ title }) => `${title}.`).join(' '),
    remedy: first.remedy,
    details: doubts.map(({ title, cause }) => `${title}. ${cause ?? ''}`).join('\n'),
  });
}

/**
 * The same cluster, for showing it and for following an operation in progress. A host in doubt is listed
 * unless a confirmed host claims the same name. A node that matches no host of the inventory gets an id that
 * no host has, so that it counts as unreachable and is not forgotten. Throws `not-found` if no host has reported
 * its name since the console started, unless there is a `rememberedName`.
 */
export function knownCluster(
  views: readonly HostView[],
  clusterId: string,
  rememberedName?: string,
): KnownCluster {
  const members = views.filter((view) => view.sections.cluster?.id === clusterId);
  const hostIds = new Map<string, string>();
  for (const { sections } of members) {
    for (const member of sections.cluster?.members ?? [])
      hostIds.set(member.name, `not-in-inventory:${member.name}`);
  }
  for (const { nodeName, host } of memberClaims(views, clusterId)) hostIds.set(nodeName, host.entry.id);
  const reported = members.find((view) => view.sections.cluster?.name !== undefined)?.sections.cluster?.name;
  const name = reported ?? rememberedName;
  if (hostIds.size === 0 || name === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: 'No host of this cluster is known at present.',
      remedy: 'Connect to one of its hosts, then try again.',
    });
  }
  return {
    ref: { clusterId, members: [...hostIds].map(([nodeName, hostId]) => ({ nodeName, hostId })) },
    name,
  };
}

/**
 * Adds a host that the others have dropped already, but that this console still remembers as a member: its
 * removal was interrupted, and can be repeated.
 */
export function withRemembered(
  cluster: KnownCluster,
  views: readonly HostView[],
  node: string,
): KnownCluster {
  const { clusterId, members } = cluster.ref;
  const left = views.find(
    ({ entry: { pinned } }) => pinned?.clusterId === clusterId && pinned.nodeName === node,
  );
  if (left === undefined || members.some(({ nodeName }) => nodeName === node)) return cluster;
  const remembered = { nodeName: node, hostId: left.entry.id };
  return { ...cluster, ref: { clusterId, members: [...members, remembered] } };
}

/** Throws `not-found` if the cluster has no such node. */
export function requireMember(cluster: KnownCluster, node: string): void {
  if (cluster.ref.members.some((member) => member.nodeName === node)) return;
  throw new MinimeError({
    kind: 'not-found',
    host: node,
    message: `${node} is not a host of ${cluster.name}.`,
  });
}

/** Throws `invalid-input` unless the admin typed the name of the thing that will be changed. */
export function requireConfirmation(typed: string, expected: string): void {
  if (typed === expected) return;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'The confirmation does not match.',
    remedy: `Enter "${expected}" exactly as it is written.`,
  });
}

/** Throws `conflict` if the cluster has a backup disk, which only Pacemaker mounts. */
export function refuseBackupDisks(views: readonly HostView[], clusterId: string): void {
  const [disk] = views.flatMap(({ sections: { cluster } }) =>
    cluster?.id === clusterId ? (cluster.backupDisks ?? []) : [],
  );
  if (disk === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `Nothing was changed, because the backup disk ${disk.name} needs a cluster.`,
    remedy:
      'Remove that repository first. Afterwards you can mount the disk on the single host, and add its folder.',
  });
}

export const isOnline = (view: HostView): boolean => view.connection.state === 'online';
