import { isOnKvm, type KvmMove } from '../../contract/host-api/kvmMove.ts';
import type {
  KeeperView,
  VmwareHostView,
  VmwareSection,
  VmwareVmView,
} from '../../contract/host-api/vmwareSection.ts';
import { isOutdated } from '../../contract/vm/copies.ts';
import type { KnownVmwareHost, VmwareSettings } from '../../contract/vmware/vmwareSettings.ts';
import type { SiteHost } from '../../planner/vmware/places.ts';
import { compareNames } from '../../util/words.ts';
import { type Cluster, selectClusters } from './clusters.ts';
import type { HostIdentity } from './hosts.ts';
import { memoize, memoizeEach } from './memoize.ts';
import type { SiteState } from './state.ts';

export interface EsxiHost extends VmwareHostView {
  known: KnownVmwareHost;
  /** True if it answers a keeper that is connected to this console. Otherwise `state` is from before. */
  live: boolean;
  /** When `state` was last known to be correct. Null while live, or if that is not known. */
  staleSince: number | null;
}

export interface EsxiVm extends VmwareVmView {
  host: EsxiHost;
}

export interface ClusterVmware {
  settings: VmwareSettings;
  moves: readonly KvmMove[];
  problems: VmwareSection['problems'];
  progress: KeeperView['progress'];
  points: NonNullable<KeeperView['points']>;
  /** The host that reports all this. */
  from: HostIdentity;
  /** The connected host that looks after the ESXi hosts now. */
  keeper: HostIdentity | null;
  hosts: EsxiHost[];
  /** By name. A VM that has failed over is listed only where it is now. */
  vms: EsxiVm[];
  /** The same with outdated copies, which do not count as VMs. */
  listed: EsxiVm[];
}

/** Clusters change with each heartbeat, and a site may have thousands of VMs. */
const mergeEach = memoizeEach(merged);

/** By cluster key. Clusters whose hosts do not report the section are absent. */
export const selectVmware = memoize(
  [selectClusters, (state: SiteState) => state.sections.vmware] as const,
  (clusters, sections): Record<string, ClusterVmware> =>
    Object.fromEntries(
      mergeEach(new Map(clusters.map((cluster) => [cluster.key, sourcesOf(cluster, sections)]))),
    ),
);

export const hasEsxiHosts = (state: SiteState, clusterKey: string): boolean =>
  (selectVmware(state)[clusterKey]?.hosts.length ?? 0) > 0;

export const siteHostOf = ({ known, state, silent }: EsxiHost): SiteHost => ({ ...known, state, silent });

/** True if it is known to run now. */
export const runsNow = ({ host, valid, power }: EsxiVm): boolean => host.live && valid && power === 'on';

const quietSince = ({ lastSeen, silent }: VmwareHostView): number | undefined => lastSeen ?? silent?.since;

const isLive = (host: HostIdentity): boolean => host.freshness === 'live';
const heardAt = (host: HostIdentity): number =>
  isLive(host) ? Number.MAX_SAFE_INTEGER : (host.staleSince ?? 0);

type Source = [host?: HostIdentity | undefined, section?: VmwareSection | undefined];

/** The host that knows the settings best, and the last keeper. */
function sourcesOf(cluster: Cluster, sections: Record<string, VmwareSection>): [Source, Source] {
  // A host whose engine is down reports no ESXi hosts, although the cluster has some.
  const rank = (host: HostIdentity, { settings, keeper }: VmwareSection, isQuorate: boolean): number =>
    4 * Number(isLive(host) && isQuorate) +
    2 * Number(settings.hosts.length > 0) +
    Number(keeper !== undefined);
  const told = cluster.hosts
    .flatMap(({ host, view }) => {
      const section = host === null ? undefined : sections[host.id];
      if (host === null || section === undefined) return [];
      return [{ host, section, rank: rank(host, section, view?.quorate === true) }];
    })
    .sort((a, b) => b.rank - a.rank || heardAt(b.host) - heardAt(a.host));
  const [best, last] = [told[0], told.find(({ section }) => section.keeper !== undefined)];
  return [
    [best?.host, best?.section],
    [last?.host, last?.section],
  ];
}

function merged([from, best]: Source, [lastKeeper, last]: Source): ClusterVmware | null {
  if (from === undefined || best === undefined) return null;
  const { settings, moves } = best;
  const keeper = lastKeeper !== undefined && isLive(lastKeeper) ? lastKeeper : null;
  const views = new Map(withoutLeftVms(last?.keeper?.hosts ?? [], moves).map((view) => [view.name, view]));
  const hosts = settings.hosts.map((known): EsxiHost => {
    const view = views.get(known.name) ?? { name: known.name };
    const live = keeper !== null && view.state !== undefined && quietSince(view) === undefined;
    const quiet = quietSince(view);
    const staleSince =
      quiet === undefined ? lastKeeper?.staleSince : quiet - (lastKeeper?.connection.clockAheadMs ?? 0);
    return { ...view, known, live, staleSince: staleSince ?? null };
  });
  const listed = hosts
    .flatMap((host) => (host.state?.vms ?? []).map((vm) => ({ ...vm, host })))
    .sort((a, b) => compareNames(a.name, b.name));
  return {
    ...{ settings, moves, from, keeper, hosts },
    progress: (keeper === null ? undefined : last?.keeper?.progress) ?? {},
    problems: last?.problems ?? [],
    points: last?.keeper?.points ?? {},
    vms: listed.filter((vm) => !isOutdated(vm)),
    listed,
  };
}

/** How far a host's entry is to be trusted. Those of silent hosts count by their age. */
const weightOf = (view: VmwareHostView, { valid, power }: VmwareVmView): number =>
  valid ? (quietSince(view) ?? Number.MAX_SAFE_INTEGER - Number(power !== 'on')) : -1;

/** After a failover, the failed host still lists its VMs: in its last state, and once it is back until it is cleaned. */
function withoutLeftVms(views: readonly VmwareHostView[], moves: readonly KvmMove[]): VmwareHostView[] {
  const onKvm = new Set(moves.filter(isOnKvm).map(({ uuid }) => uuid));
  const best = new Map<string, { uuid: string; weight: number }>();
  for (const view of views)
    for (const vm of view.state?.vms ?? []) {
      const weight = weightOf(view, vm);
      if (weight > (best.get(vm.vmx)?.weight ?? -1)) best.set(vm.vmx, { uuid: vm.uuid, weight });
    }
  return views.map((view) => {
    const hasLeft = (vm: VmwareVmView): boolean => {
      const now = best.get(vm.vmx);
      if (quietSince(view) !== undefined && onKvm.has(vm.uuid)) return true;
      return now !== undefined && now.weight > weightOf(view, vm) && (!vm.valid || now.uuid === vm.uuid);
    };
    return view.state?.vms.some(hasLeft)
      ? { ...view, state: { ...view.state, vms: view.state.vms.filter((vm) => !hasLeft(vm)) } }
      : view;
  });
}

export const platformOf = ({ known }: EsxiHost): string =>
  known.workstation === undefined ? 'ESXi' : 'Workstation';
