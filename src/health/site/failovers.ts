import { lastFencing } from '../../contract/cluster/clusterState.ts';
import type { FailedOverVm, FailoverDetails, FailoverSummary } from '../../contract/cluster/failover.ts';
import type { FailoverSection, HistorySection } from '../../contract/host-api/hostState.ts';
import { type Cluster, type ClusterHost, selectClusters } from './clusters.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/**
 * `running`: its owner is working on it. `interrupted`: it has not finished and its owner is not working on
 * it, or no connected host can tell.
 */
export type FailoverState = 'running' | 'ended' | 'interrupted';

export interface Failover extends FailoverSummary {
  state: FailoverState;
  /** Hosts report details only for the latest failovers. */
  details?: FailoverDetails | undefined;
}

type Histories = Record<string, HistorySection>;
/**
 * By cluster key: every failover that any of its hosts has a record of. Those in progress first, then newest
 * first.
 */
export const selectFailovers = memoize(
  [selectClusters, (state: SiteState) => state.sections.history] as const,
  (clusters, histories): Record<string, Failover[]> =>
    Object.fromEntries(clusters.map((cluster) => [cluster.key, failoversOf(cluster, histories)])),
);

function failoversOf(cluster: Cluster, histories: Histories): Failover[] {
  /** A running failover's owner is trusted most, then the record with the most progress. */
  const best = new Map<string, Omit<Failover, 'state'>>();
  const carriedOn = new Set<string>();
  for (const { host } of cluster.hosts) {
    const history = host === null ? undefined : histories[host.id];
    for (const summary of history?.failovers ?? []) {
      const known = best.get(summary.id);
      const isOwn = host?.freshness === 'live' && history?.carriedOn.includes(summary.id) === true;
      if (isOwn) carriedOn.add(summary.id);
      if (known === undefined || (isOwn && known.ended === undefined) || progress(summary) > progress(known))
        best.set(summary.id, summary);
    }
  }
  return [...best.values()]
    .map((summary) => ({ ...summary, state: stateOf(summary, cluster, carriedOn, histories) }))
    .sort((a, b) => Number(b.state === 'running') - Number(a.state === 'running') || b.begun - a.begun);
}

/** VMs that had stayed down may still be started after the failover has ended. */
function progress({ ended, counts }: FailoverSummary): number {
  return ended === undefined ? counts.running + counts.down + counts.refused : 1e6 + counts.running;
}

function stateOf(
  summary: FailoverSummary,
  cluster: Cluster,
  carriedOn: ReadonlySet<string>,
  histories: Histories,
): FailoverState {
  if (summary.ended !== undefined) return 'ended';
  if (carriedOn.has(summary.id)) return 'running';
  const owner = cluster.hosts.find(({ name }) => name === summary.owner);
  // If other hosts have a record that its owner has not reported yet, the failover has just begun.
  const ownerReports =
    owner?.host?.freshness === 'live' &&
    histories[owner.host.id]?.failovers.some(({ id }) => id === summary.id) === true;
  const othersSeeOwner = cluster.viewFrom.freshness === 'live' && owner?.member?.online === true;
  return !ownerReports && othersSeeOwner ? 'running' : 'interrupted';
}

type Failovers = Record<string, FailoverSection>;

/** A lost host that the cluster has not confirmed to be off. Its VMs wait. */
export interface UnfencedHost {
  name: string;
  /**
   * - `under-way`, `failed`: state of its fencing, from the cluster's fencing history.
   * - `no-quorum`: the hosts that are left may not fence it, nor start its VMs.
   * - `left`: it left the cluster without a failure, so it is not fenced.
   * - `runs-on`: it left in the same way, but still answers and runs VMs.
   * - `alive`: it does not answer, but its heartbeat on the storage or a cable goes on.
   * - `unproved`: it is reported as fenced, but its heartbeat does not confirm that.
   * - `awaited`: it has not returned since a power cut, and the other host of a two-node cluster starts
   *   nothing without it.
   */
  fencing: 'under-way' | 'failed' | 'no-quorum' | 'left' | 'runs-on' | 'alive' | 'unproved' | 'awaited';
  /** For `alive` and `unproved`: what its heartbeat shows. */
  cause?: string | undefined;
  /** When the other hosts noticed that it was gone, by the console's clock. Undefined if they do not report it. */
  lostAt?: number;
}

/** Ids of the findings that the owner of a failover reports while it waits for fencing or for the admin. */
const WAITS_FOR_FENCING = 'failover-waits-for-fencing';
const WAITS_FOR_WORD = 'failover-waits-for-word';
const RUNS_ON = 'failover-host-runs-on';
const BY_HEARTBEAT: Record<string, 'alive' | 'unproved'> = {
  'failover-host-alive': 'alive',
  'failover-fencing-unproved': 'unproved',
};

/** By cluster key, from what live hosts report. */
export const selectUnfenced = memoize(
  [selectClusters, (state: SiteState) => state.sections.failover] as const,
  (clusters, failovers): Record<string, UnfencedHost[]> =>
    Object.fromEntries(clusters.map((cluster) => [cluster.key, unfencedHosts(cluster, failovers)])),
);

function unfencedHosts({ view, viewFrom, hosts }: Cluster, failovers: Failovers): UnfencedHost[] {
  if (viewFrom.freshness !== 'live' || view.pause !== undefined) return [];
  const waits = hosts.flatMap(({ host }) =>
    host?.freshness === 'live' ? (failovers[host.id]?.problems ?? []) : [],
  );
  const isWaited = (id: string, name: string) =>
    waits.some((finding) => finding.id === id && finding.host === name);
  return view.members
    .filter((member) => !member.online)
    .flatMap(({ name, pacemaker, lostAt }): UnfencedHost[] => {
      if (view.waitsFor === name) return [{ name, fencing: 'awaited' }];
      if (isWaited(RUNS_ON, name)) return [{ name, fencing: 'runs-on' }];
      const heard = waits.find(({ id, host }) => host === name && id in BY_HEARTBEAT);
      if (heard !== undefined)
        return [{ name, fencing: BY_HEARTBEAT[heard.id] ?? 'unproved', cause: heard.cause }];
      if (isWaited(WAITS_FOR_WORD, name)) return [{ name, fencing: 'left' }];
      if (pacemaker?.state !== 'unclean' && !isWaited(WAITS_FOR_FENCING, name)) return [];
      if (!view.quorate) return [{ name, fencing: 'no-quorum' }];
      const failed = lastFencing(view.fencing.history, name)?.outcome === 'failed';
      const since = lostAt === undefined ? {} : { lostAt: lostAt - (viewFrom.connection.clockAheadMs ?? 0) };
      return [{ name, fencing: failed ? 'failed' : 'under-way', ...since }];
    });
}

/** The clocks of the hosts and of this computer may differ by this much. */
const clockMarginMs = 10_000;

/**
 * True from the moment a failed host is fenced until the failover of its VMs has a record. Then nothing tells
 * yet what becomes of them.
 */
export function awaitsFailover(
  { name, host, member }: ClusterHost,
  { fencing }: Cluster['view'],
  failovers: readonly Failover[],
): boolean {
  const last = lastFencing(fencing.history, name);
  if (member?.online !== false || last?.outcome !== 'success' || last.at === undefined) return false;
  const from = last.at - clockMarginMs;
  // Otherwise it was back after that fencing, and has been shut down since.
  const isThisOutage = host?.freshness === 'stale' && (host.staleSince ?? 0) < last.at + clockMarginMs;
  return isThisOutage && !failovers.some(({ failed, begun }) => failed.includes(name) && begun >= from);
}

/** A VM that a failover or a migration moved away from its home host. */
export interface MovedVm {
  uuid: string;
  name: string;
  home: string;
  to: string;
  at: number;
}

/** What the latest failover that included a VM recorded about it, by uuid. */
export function latestVmRecords(failovers: readonly Failover[]): Map<string, FailedOverVm> {
  const told = new Map<string, FailedOverVm>();
  for (const { details } of [...failovers].sort((a, b) => b.begun - a.begun))
    for (const vm of details?.vms ?? []) if (!told.has(vm.uuid)) told.set(vm.uuid, vm);
  return told;
}

/**
 * VMs away from home, by cluster key and uuid. The home host reports them from its quorum disk. While that
 * host is down, they come from the record of its failover, which every other host has.
 */
export const selectMovedVms = memoize(
  [selectClusters, selectFailovers, (state: SiteState) => state.sections.failover] as const,
  (clusters, failovers, sections): Record<string, Map<string, MovedVm>> =>
    Object.fromEntries(
      clusters.map((cluster) => [cluster.key, movedVms(cluster, failovers[cluster.key] ?? [], sections)]),
    ),
);

function movedVms(
  { hosts }: Cluster,
  failovers: readonly Failover[],
  sections: Failovers,
): Map<string, MovedVm> {
  const moved = new Map<string, MovedVm>();
  const isDown = new Set(
    hosts.filter(({ host, member }) => member?.online === false || host === null).map(({ name }) => name),
  );
  for (const { uuid, name, home, host: to, runningAt: at } of latestVmRecords(failovers).values()) {
    if (to === undefined || at === undefined || to === home || !isDown.has(home)) continue;
    moved.set(uuid, { uuid, name, home, to, at });
  }
  for (const { host, name: home } of hosts) {
    if (host === null || (isDown.has(home) && host.freshness !== 'live')) continue;
    for (const vm of sections[host.id]?.movedAway ?? []) moved.set(vm.uuid, { ...vm, home });
  }
  return moved;
}
