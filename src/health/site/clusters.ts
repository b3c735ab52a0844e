import type { ClusterSection, Member } from '../../contract/cluster/clusterState.ts';
import { compareNames } from '../../util/words.ts';
import { type HostIdentity, selectHosts } from './hosts.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/** One row of a cluster's host list: a member, a host of the inventory, or normally both. */
export interface ClusterHost {
  name: string;
  /** Null for a member that is not in the console's inventory. */
  host: HostIdentity | null;
  /** As in the chosen view. Null if that view does not contain this host, and during a pause. */
  member: Member | null;
  /** This host's own view of the cluster, live or not. */
  view: ClusterSection | null;
}

export interface Cluster {
  /** Stable key for addresses and lists. */
  key: string;
  /** Null for a cluster that Minime did not deploy. */
  id: string | null;
  name: string;
  hosts: ClusterHost[];
  /** The view that is shown: the most trustworthy one. */
  view: ClusterSection;
  viewFrom: HostIdentity;
}

/** Key of the cluster that a section describes. Null if there is none. */
export function clusterKey(section: ClusterSection | undefined): string | null {
  if (section === undefined || section.engine === 'none') return null;
  return section.id ?? `foreign-${section.name ?? 'cluster'}`;
}

/** Clusters by name, built from what the hosts report or last reported. Does not depend on load or VMs. */
export const selectClusters = memoize(
  [(state: SiteState) => state.sections.cluster, (state: SiteState) => state.entries, selectHosts] as const,
  (sections, entries, hosts): Cluster[] => {
    const groups = new Map<string, Told[]>();
    for (const host of Object.values(hosts)) {
      const view = sections[host.id] ?? null;
      const isBare = host.connection.state === 'bare';
      const remembered = view === null && !isBare ? entries[host.id]?.lastKnown?.cluster : undefined;
      const key = remembered?.id ?? clusterKey(view ?? undefined);
      if (key === null) continue;
      groups.set(key, [
        ...(groups.get(key) ?? []),
        { host, view, name: remembered?.name ?? view?.name, alone: remembered?.alone },
      ]);
    }
    return [...groups]
      .flatMap(([key, told]) => assemble(key, told, hosts) ?? [])
      .sort((a, b) => a.name.localeCompare(b.name) || a.key.localeCompare(b.key));
  },
);

/** A host of a cluster. Without a view, the console only remembers that it belongs there. */
interface Told {
  host: HostIdentity;
  view: ClusterSection | null;
  name: string | undefined;
  alone: true | undefined;
}

/** Hosts that belong to no cluster, as far as the console knows. */
export const selectFreeHosts = memoize([selectHosts, selectClusters] as const, (hosts, clusters) => {
  const taken = new Set(clusters.flatMap((cluster) => cluster.hosts.map(({ host }) => host?.id)));
  return Object.values(hosts).filter((host) => !taken.has(host.id));
});

/** True if a connected host reports on every cluster. Otherwise there may be problems that nobody knows. */
export const selectIsCurrent = (state: SiteState): boolean =>
  state.linkUp && selectClusters(state).every(({ viewFrom }) => viewFrom.freshness === 'live');

const freshnessRank = { live: 2, stale: 1, none: 0 } as const;

/**
 * How far to trust a host's view: live before stale, then a host that fails over, one that is paused, and one
 * whose engine at least runs, then the most recent. Greater is better. So a cluster counts as paused although
 * a host has booted that knows nothing of it, but not because one has returned that missed the end.
 */
function trust(view: ClusterSection, host: HostIdentity): number[] {
  return [
    freshnessRank[host.freshness],
    view.quorate && view.pause === undefined ? 1 : 0,
    view.pause === undefined ? 0 : 1,
    view.engine === 'running' ? 1 : 0,
    host.staleSince ?? Number.MAX_SAFE_INTEGER,
  ];
}

function compareTrust(a: number[], b: number[]): number {
  for (const [index, value] of a.entries()) {
    const difference = value - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

function assemble(key: string, told: Told[], hosts: Record<string, HostIdentity>): Cluster | null {
  const best = told
    .map(({ host, view, name, alone }) => ({ host, name, view: view ?? { ...emptyView(key, name), alone } }))
    .sort(
      (a, b) =>
        compareTrust(trust(b.view, b.host), trust(a.view, a.host)) || a.host.name.localeCompare(b.host.name),
    )[0];
  if (best === undefined) return null;

  const rows = new Map<string, ClusterHost>();
  for (const member of best.view.members) {
    rows.set(member.name, {
      name: member.name,
      member: isPaused(best) ? null : member,
      host: null,
      view: null,
    });
  }
  for (const { view, host } of told) {
    const member = rows.get(host.name)?.member ?? null;
    rows.set(host.name, { name: host.name, member, host, view });
  }
  // A host that has never reported anything is recognised by its address.
  for (const row of rows.values()) row.host ??= hostByAddress(row.name, hosts);
  return {
    key,
    id: best.view.id ?? null,
    name: best.view.name ?? best.name ?? 'unnamed cluster',
    hosts: [...rows.values()].sort((a, b) => compareNames(a.name, b.name)),
    view: isPaused(best) ? pausedView(best.view, rows) : best.view,
    viewFrom: best.host,
  };
}

/** A stopped engine sees no member. During a pause, the hosts that answer count as online. */
const pausedView = (view: ClusterSection, rows: ReadonlyMap<string, ClusterHost>): ClusterSection => ({
  ...view,
  quorate: false,
  members: view.members.map(({ name, nodeId }) => ({
    name,
    nodeId,
    online: rows.get(name)?.host?.freshness === 'live',
  })),
});

/** True while high availability is paused, also for a stop of the site. Nothing fails over then. */
export const isPaused = ({ view }: Pick<Cluster, 'view'>): boolean => view.pause !== undefined;

/** Replaces the view of a cluster if no host has reported one since the console started. */
export function emptyView(id: string, name: string | undefined): ClusterSection {
  return {
    engine: 'stopped',
    id,
    ...(name === undefined ? {} : { name }),
    quorate: false,
    members: [],
    links: [],
    fencing: { method: 'none', agents: [], enabled: false, devices: [], watchdog: {}, history: [] },
    quorumDisks: [],
    problems: [],
  };
}

/**
 * The one host that has never reported anything and whose address begins with the member's name. Null if
 * there is none or several.
 */
function hostByAddress(member: string, hosts: Record<string, HostIdentity>): HostIdentity | null {
  const silent = Object.values(hosts).filter(
    (host) => host.freshness === 'none' && host.connection.state !== 'bare' && isNamed(host.address, member),
  );
  return silent.length === 1 ? (silent[0] ?? null) : null;
}

function isNamed(address: string, member: string): boolean {
  return address === member || address.startsWith(`${member}.`);
}
