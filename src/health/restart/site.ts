import type { ClusterSection } from '../../contract/cluster/clusterState.ts';
import { askAdminAgent } from '../../contract/cluster/fencingTime.ts';
import { needsEveryVote } from '../../contract/cluster/lastVote.ts';
import type { ClusterReadiness } from '../../contract/console-api/consoleApi.ts';
import { siteAbilities } from '../site/abilities.ts';
import { type Cluster, isPaused, selectClusters } from '../site/clusters.ts';
import { keeper, memoize, memoizeByObject } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import type { PlannedVm } from './restart.ts';

/** What a cluster contributes to the verdict on each of its VMs. */
export interface RestartSite {
  /** What would keep the VMs of any host down, Linux or VMware. */
  obstacle: 'paused' | 'no-quorum' | undefined;
  /** What would keep the VMs of a Linux host down. A VMware host has no vote, and is not fenced by the engine. */
  linuxObstacle: 'last-vote' | 'no-fencing' | undefined;
  isFencedByAdmin: boolean;
  /** The names of the Linux hosts that are online, that have left, and that are in maintenance. */
  online: string[];
  offline: string[];
  inMaintenance: string[];
  /** "NAME ADDRESS" of each Linux host. */
  machines: string[];
  /** False if the console is not connected to every online host. Plans then give such a host no VMs. */
  seesAllHosts: boolean;
  /** By UUID. Null if the planner has failed. */
  plans: ReadonlyMap<string, PlannedVm> | null;
}

const noPlans = new Map<string, PlannedVm>();

const plansOf = memoizeByObject(
  ({ hosts }: ClusterReadiness) =>
    new Map(hosts.flatMap(({ plan }) => plan.vms.map((vm): [string, PlannedVm] => [vm.uuid, vm]))),
);

const keepSites = keeper<RestartSite>();

/** By cluster key. A site stays the same object from one heartbeat to the next. */
export const selectRestartSites = memoize(
  [
    selectClusters,
    (state: SiteState) => state.sections.policy,
    (state: SiteState) => state.readiness,
  ] as const,
  (clusters, policies, readiness): Map<string, RestartSite> =>
    keepSites(
      new Map(
        clusters.map((cluster) => {
          const inMaintenance = Object.keys(policies[cluster.viewFrom.id]?.maintenance ?? {});
          return [cluster.key, siteOf(cluster, inMaintenance, readiness[cluster.id ?? ''])];
        }),
      ),
    ),
);

function siteOf(
  cluster: Cluster,
  inMaintenance: string[],
  readiness: ClusterReadiness | undefined,
): RestartSite {
  const { view, hosts } = cluster;
  const online = hosts.filter(({ member }) => member?.online === true);
  const hasFailed = readiness?.problems.some(({ id }) => id === 'readiness-failed') === true;
  return {
    obstacle: obstacleOf(cluster),
    linuxObstacle: linuxObstacle(view, 1),
    isFencedByAdmin: view.fencing.agents.includes(askAdminAgent),
    online: online.map(({ name }) => name),
    offline: hosts.flatMap(({ name, member }) => (member?.online === false ? name : [])),
    inMaintenance,
    machines: hosts.map(({ name, host }) => `${name} ${host?.address}`),
    seesAllHosts: unseenHosts(cluster).length === 0,
    plans: hasFailed ? null : readiness === undefined ? noPlans : plansOf(readiness),
  };
}

/** The hosts that are online, but from which there is no current report. Plans give them no VMs. */
export const unseenHosts = ({ hosts }: Cluster): string[] =>
  hosts.flatMap(({ name, member, host }) =>
    member?.online === true && host?.freshness !== 'live' ? name : [],
  );

function obstacleOf(cluster: Cluster): RestartSite['obstacle'] {
  if (isPaused(cluster)) return 'paused';
  const isKnown = cluster.viewFrom.freshness === 'live';
  return isKnown && siteAbilities(cluster).hasQuorum && !cluster.view.quorate ? 'no-quorum' : undefined;
}

/** `failing`: how many of the online Linux hosts fail together. */
function linuxObstacle(view: ClusterSection, failing: number): RestartSite['linuxObstacle'] {
  const { members, fencing } = view;
  // The last of these hosts to fail meets a cluster that has lost the others already.
  const gone = members.filter(({ online }) => online).slice(0, failing - 1);
  const before = members.map((member) => ({ online: member.online && !gone.includes(member) }));
  if (needsEveryVote({ ...view, members: before })) return 'last-vote';
  // Whether fencing is enabled is known only while Pacemaker answers.
  const isSwitchedOff = !fencing.enabled && members.some(({ pacemaker }) => pacemaker !== undefined);
  return isSwitchedOff || fencing.method === 'none' ? 'no-fencing' : undefined;
}

/** What would keep all VMs down if these hosts failed together, whatever the planner says. */
export function obstacleIfFailed(
  cluster: Cluster,
  failed: readonly string[],
): RestartSite['obstacle'] | RestartSite['linuxObstacle'] {
  const voters = cluster.view.members.filter(({ name, online }) => online && failed.includes(name));
  return (
    obstacleOf(cluster) ?? (voters.length === 0 ? undefined : linuxObstacle(cluster.view, voters.length))
  );
}
