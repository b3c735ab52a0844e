import { siteStopLimitsS } from '../../contract/cluster/pause.ts';
import { initialPolicy, type Policy } from '../../contract/cluster/policy.ts';
import { newestStops, type VmStop } from '../../contract/cluster/stopTimes.ts';
import { isRunning } from '../../contract/vm/vm.ts';
import { restartOrder } from '../../planner/restartOrder.ts';
import type { Cluster } from './clusters.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';
import { selectVmRows, vmRowsOf } from './vms.ts';
import { runsNow, selectVmware } from './vmware.ts';

/** The seconds that are assumed where nothing was measured. No program can time its own host's power-off. */
export const assumedS = { vm: 60, afterVms: 30, powerOff: 30 } as const;
/** A guest with updates to install, or on storage that all others use too, is slower than it was. */
const margin = 1.5;
/** A stop forces VMs off at most this long before its time is up. */
const reserveS = 60;

export interface StoppingVm {
  uuid: string;
  name: string;
  /** What the estimate counts for it. */
  seconds: number;
  /** Undefined if Minime has never asked it to shut down. */
  last: VmStop | undefined;
}

export interface StoppingTier {
  name: string;
  /** The slowest comes first. */
  vms: StoppingVm[];
  seconds: number;
}

export interface SiteToStop {
  policy: Policy;
  /** The VMs that a stop waits for. */
  vms: readonly { uuid: string; name: string }[];
  stops: readonly VmStop[];
  /** The seconds that each host needed after its VMs in the last stop. Undefined if it took part in none. */
  afterVmsS: readonly (number | undefined)[];
  /** Hosts of which it is not known what they run. */
  unseen: string[];
  upsS: number | undefined;
}

export interface StopEstimate extends Pick<SiteToStop, 'unseen' | 'upsS'> {
  /** Those with running VMs, in the order in which they stop. */
  tiers: StoppingTier[];
  /** From the last VM until the hosts are off. */
  hostsS: number;
  areHostsMeasured: boolean;
  totalS: number;
  /** A time for `site.stop` in which no VM is forced off, with a margin. */
  withinS: number;
}

/** How long a stop of the site takes: the tiers one after another, the last first, and then the hosts. Pure. */
export function estimateStop({ policy, vms, stops, afterVmsS, unseen, upsS }: SiteToStop): StopEstimate {
  const known = new Map<string, VmStop[]>();
  for (const stop of newestStops(stops)) known.set(stop.uuid, [...(known.get(stop.uuid) ?? []), stop]);
  const ordered = restartOrder(policy, vms);
  const tiers = policy.tiers
    .map(({ name }, index): StoppingTier => {
      const own = ordered
        .filter(({ tier }) => tier === index)
        .map(({ vm }) => stoppingVm(vm, known.get(vm.uuid) ?? []))
        .sort((a, b) => b.seconds - a.seconds);
      return { name, vms: own, seconds: own[0]?.seconds ?? 0 };
    })
    .filter((tier) => tier.vms.length > 0)
    .reverse();
  const afterS = Math.max(0, ...afterVmsS.map((seconds) => seconds ?? assumedS.afterVms));
  const hostsS = afterS + assumedS.powerOff;
  const wantedS = margin * secondsForTurns(tiers) + Math.max(reserveS, margin * afterS);
  return {
    tiers,
    hostsS,
    areHostsMeasured: !afterVmsS.includes(undefined),
    totalS: tiers.reduce((sum, { seconds }) => sum + seconds, hostsS),
    withinS: Math.min(siteStopLimitsS.most, 60 * Math.ceil(wantedS / 60)),
    unseen,
    upsS,
  };
}

/** `stops`: newest first. Of a VM that did not shut down, it is only known that it takes longer than that. */
function stoppingVm({ uuid, name }: SiteToStop['vms'][number], stops: readonly VmStop[]): StoppingVm {
  const [last] = stops;
  if (last?.outcome === 'off') return { uuid, name, seconds: last.seconds, last };
  return { uuid, name, seconds: Math.max(assumedS.vm, ...stops.map(({ seconds }) => seconds)), last };
}

/** The least time in which no tier is overtaken: each gets only an equal share of the time that is left. */
function secondsForTurns(tiers: readonly StoppingTier[]): number {
  let [spentS, neededS] = [0, 0];
  for (const [index, { seconds }] of tiers.entries()) {
    neededS = Math.max(neededS, spentS + seconds * (tiers.length - index));
    spentS += seconds;
  }
  return neededS;
}

export const stopFacts = memoize(
  [selectVmRows, selectVmware, (state: SiteState) => state.sections.policy] as const,
  (rows, vmware, policies) => ({ rows, vmware, policies }),
);
export type StopFacts = ReturnType<typeof stopFacts>;

/** A host that has lost its engine reports no settings, so they come from the next one that does. */
const settingsOf = ({ viewFrom, hosts }: Cluster, { policies }: StopFacts) =>
  [viewFrom, ...hosts.map(({ host }) => host)].flatMap((host) => policies[host?.id ?? ''] ?? [])[0];

export const upsSecondsOf = (cluster: Cluster, facts: StopFacts): number | undefined =>
  settingsOf(cluster, facts)?.ups?.seconds;

/** The estimate for what runs in a cluster now, and on the ESXi hosts that it protects. */
export function stopEstimateOf(cluster: Cluster, facts: StopFacts): StopEstimate {
  const { rows, vmware, policies } = facts;
  const { key, hosts } = cluster;
  const site = vmware[key];
  const timesOf = ({ host }: Cluster['hosts'][number]) => policies[host?.id ?? '']?.stopTimes;
  const answering = hosts.filter(({ host }) => host?.freshness === 'live');
  return estimateStop({
    policy: settingsOf(cluster, facts)?.policy ?? initialPolicy,
    vms: [
      // A guest that is paused cannot react, and nobody waits for it.
      ...vmRowsOf(rows, key).filter(({ live, state }) => live && isRunning(state)),
      ...(site?.vms ?? []).filter((vm) => vm.host.known.protected === true && runsNow(vm)),
    ],
    stops: hosts.flatMap((host) => timesOf(host)?.vms ?? []),
    afterVmsS: answering.map((host) => timesOf(host)?.afterVmsS),
    unseen: [
      ...hosts.filter((host) => !answering.includes(host) && host.member?.online !== false),
      ...(site?.hosts ?? []).filter(({ known, live }) => known.protected === true && !live),
    ].map(({ name }) => name),
    upsS: upsSecondsOf(cluster, facts),
  });
}

/** The hosts that a stop powers off, and the VMware hosts whose VMs it leaves running. */
export function hostsOfStop(
  { key, hosts }: Cluster,
  { vmware }: StopFacts,
): Record<'toPowerOff' | 'leftOn', string[]> {
  const all = (vmware[key]?.hosts ?? []).map(({ known }) => known);
  // A machine with Workstation is somebody's computer. Only its VMs stop.
  const esxi = all.filter((host) => host.protected === true && host.workstation === undefined);
  return {
    toPowerOff: [...hosts, ...esxi].map(({ name }) => name),
    leftOn: all.filter((host) => host.protected !== true).map(({ name }) => name),
  };
}

export const isTooSlow = ({ totalS, upsS }: StopEstimate): boolean => upsS !== undefined && totalS > upsS;

/** The time for a stop that a UPS orders. It is better to force VMs off than to have the hosts lose power. */
export const withinOnBattery = ({ withinS, upsS }: StopEstimate): number =>
  upsS === undefined ? withinS : Math.max(siteStopLimitsS.least, upsS - assumedS.powerOff);
