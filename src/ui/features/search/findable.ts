import { matchSorter, rankings } from 'match-sorter';
import type { HostPowerAction } from '../../../contract/console-api/calls/clusterCalls.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, selectClusters } from '../../../health/site/clusters.ts';
import { type HostIdentity, selectHosts } from '../../../health/site/hosts.ts';
import { memoize } from '../../../health/site/memoize.ts';
import { type ClusterVmware, selectVmware } from '../../../health/site/vmware.ts';
import type { Route } from '../../routes/routes.ts';
import { tabsOf } from '../../routes/site.ts';
import { texts as routeTexts } from '../../routes/texts.ts';
import { type PolicyInForce, selectPolicies } from '../../store/selectors/policy.ts';
import { texts as reportTexts } from '../report/texts.ts';
import { texts as updateTexts } from '../updates/texts.ts';
import { selectInventory, vmRoute } from '../vms/rows/inventory.ts';
import { type ShownVm } from '../vms/rows/shownVm.ts';
import { texts } from './texts.ts';

interface ChosenHost {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
}

/** What selecting an entry does: it goes to a screen, or opens a dialog. */
export type Choice =
  | { kind: 'go'; route: Route }
  | ({ kind: 'enter-maintenance' | 'leave-maintenance' } & ChosenHost)
  | ({ kind: 'power'; action: HostPowerAction } & ChosenHost)
  | { kind: 'fence-test'; cluster: Cluster; clusterId: string };

export interface Findable {
  id: string;
  group: keyof typeof texts.groups;
  name: string;
  /** Where it is. Shown dimmed beside the name. */
  detail: string;
  /** Other text that finds it: uuid, addresses. */
  alias: string[];
  choice: Choice;
}

const words = texts.found;

const screens: readonly [string, Route][] = [
  [words.deploy, { screen: 'deploy' }],
  [words.freeHosts, { screen: 'hosts' }],
  [words.activity, { screen: 'activity', operationId: null }],
  [words.settings, { screen: 'settings' }],
];

/** Everything that can be found: VMs, hosts, screens, and actions that work from anywhere. */
export const selectFindable = memoize(
  [selectInventory, selectHosts, selectClusters, selectPolicies, selectVmware] as const,
  (rows, hosts, clusters, policies, vmware): Findable[] => [
    ...rows.flatMap(vmOf),
    ...Object.values(hosts).map((host) => hostOf(host, clusters)),
    ...clusters.flatMap((cluster) => esxiOf(cluster, vmware[cluster.key])),
    ...Object.values(hosts).flatMap(toolsOf),
    ...clusters.flatMap(virtualIpsOf),
    ...clusters.flatMap((cluster) => actionsOf(cluster, policies[cluster.key])),
    ...clusters.flatMap(updateOf),
    ...clusters.flatMap(reportOf),
    ...clusters.flatMap((cluster) => screensOf(cluster, vmware[cluster.key])),
    ...screens.map(([name, route]) => entry('screens', name, '', { kind: 'go', route })),
  ],
);

const entry = (
  group: Findable['group'],
  name: string,
  detail: string,
  choice: Choice,
  alias: string[] = [],
): Findable => ({ id: `${group} ${name} ${detail} ${alias[0] ?? ''}`, group, name, detail, alias, choice });

/** A VM whose host is in no cluster has no page. */
function vmOf(row: ShownVm): Findable[] {
  const { clusterKey, key, uuid, name, runningOn, home } = row;
  if (clusterKey === '') return [];
  const where = runningOn.length === 0 ? words.off(home) : runningOn.map((host) => host.name).join(', ');
  return [entry('vms', name, where, { kind: 'go', route: vmRoute(row) }, [key, uuid])];
}

function hostOf({ id, name, address }: HostIdentity, clusters: readonly Cluster[]): Findable {
  const cluster = clusters.find(({ hosts }) => hosts.some(({ host }) => host?.id === id));
  const links = cluster?.hosts.find(({ host }) => host?.id === id)?.view?.links ?? [];
  const choice: Choice = { kind: 'go', route: { screen: 'host', hostId: id } };
  return entry('hosts', name, cluster?.name ?? words.noCluster, choice, [
    address,
    ...links.map(({ localAddress }) => localAddress),
  ]);
}

function esxiOf({ key, name: cluster }: Cluster, vmware: ClusterVmware | undefined): Findable[] {
  const choiceOf = (name: string): Choice => ({ kind: 'go', route: { screen: 'vmware-host', key, name } });
  return (vmware?.hosts ?? []).map(({ name, known }) =>
    entry('hosts', name, words.esxi(cluster), choiceOf(name), [known.address]),
  );
}

const virtualIpsOf = ({ key, name: cluster, view }: Cluster): Findable[] =>
  (view.virtualIps ?? []).map(({ name, address, on }) => {
    const route: Route = { screen: 'cluster', key, tab: 'overview' };
    return entry('hosts', words.virtualIp(name), on ?? cluster, { kind: 'go', route }, [address]);
  });

/** Embedded hosts have neither a terminal nor a log. */
const toolsOf = ({ id: hostId, name, address, embedded, freshness }: HostIdentity): Findable[] =>
  embedded || freshness !== 'live'
    ? []
    : [
        entry('actions', words.terminal(name), address, {
          kind: 'go',
          route: { screen: 'host-terminal', hostId },
        }),
        entry('actions', words.log(name), address, { kind: 'go', route: { screen: 'host-log', hostId } }),
      ];

function actionsOf(cluster: Cluster, policy: PolicyInForce | undefined): Findable[] {
  const { id: clusterId, key: clusterKey, name } = cluster;
  if (clusterId === null) return [];
  return [
    entry('actions', words.testFencing, name, { kind: 'fence-test', cluster, clusterId }),
    ...cluster.hosts.flatMap(({ host }) => {
      if (host?.freshness !== 'live') return [];
      const chosen = { host, clusterKey, clusterId };
      return [
        policy?.section.maintenance[host.name] === undefined
          ? entry('actions', words.maintenance(host.name), name, { kind: 'enter-maintenance', ...chosen })
          : entry('actions', words.leaveMaintenance(host.name), name, {
              kind: 'leave-maintenance',
              ...chosen,
            }),
        entry('actions', words.reboot(host.name), name, { kind: 'power', action: 'reboot', ...chosen }),
        entry('actions', words.shutDown(host.name), name, { kind: 'power', action: 'shut-down', ...chosen }),
      ];
    }),
  ].filter(({ choice }) => cluster.hosts.length > 1 || choice.kind === 'power');
}

const updateOf = (cluster: Cluster): Findable[] =>
  cluster.id === null
    ? []
    : [
        entry('actions', updateTexts.title[siteAbilities(cluster).noun], cluster.name, {
          kind: 'go',
          route: { screen: 'update', key: cluster.key },
        }),
      ];

const reportOf = ({ id, key, name }: Cluster): Findable[] =>
  id === null
    ? []
    : [entry('screens', reportTexts.open, name, { kind: 'go', route: { screen: 'report', key } })];

const screensOf = (cluster: Cluster, vmware: ClusterVmware | undefined): Findable[] =>
  tabsOf(cluster, (vmware?.hosts.length ?? 0) > 0).map((tab) =>
    entry('screens', routeTexts.tabs[tab], cluster.name, {
      kind: 'go',
      route: { screen: 'cluster', key: cluster.key, tab },
    }),
  );

const mostShown = 30;

/** The best matches first. Each word may occur in the name, the detail or an alias. */
export function find(all: readonly Findable[], text: string): Findable[] {
  const wanted = text.split(/\s+/).filter((word) => word !== '');
  if (wanted.length === 0) return all.filter(({ group }) => group === 'screens').slice(0, mostShown);
  const beside = { maxRanking: rankings.CONTAINS };
  const keys = ['name', { key: 'alias', ...beside }, { key: 'detail', ...beside }];
  const threshold = rankings.CONTAINS;
  return wanted
    .reduceRight<readonly Findable[]>((left, word) => matchSorter(left, word, { keys, threshold }), all)
    .slice(0, mostShown);
}
