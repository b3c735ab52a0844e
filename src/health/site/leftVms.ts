import type { FailedOverVm } from '../../contract/cluster/failover.ts';
import type { QuorumDisksSection, VmsSection } from '../../contract/host-api/hostState.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { type Cluster, selectClusters } from './clusters.ts';
import {
  awaitsFailover,
  type Failover,
  latestVmRecords,
  selectFailovers,
  selectUnfenced,
  type UnfencedHost,
} from './failovers.ts';
import type { HostIdentity } from './hosts.ts';
import { memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/** A VM on the quorum disk of a host that is confirmed to be off. */
export interface StrandedVm {
  uuid: string;
  name: string;
  home: string;
  /** The host that has the disk mounted and can start the VM. */
  holder: HostIdentity;
  memory: number;
  vcpus: number;
  /** What the failover of its host recorded about it. Null if the VM was not running. */
  told: FailedOverVm | null;
}

/** By cluster key, then by uuid. Does not check whether another host has the VM by now; callers do. */
export const selectStrandedVms = memoize(
  [
    selectClusters,
    selectUnfenced,
    selectFailovers,
    (state: SiteState) => state.sections.quorumDisks,
    (state: SiteState) => state.sections.vms,
  ] as const,
  (clusters, unfenced, failovers, disks, vms): Record<string, Map<string, StrandedVm>> =>
    Object.fromEntries(
      clusters.map((cluster) => {
        const { key } = cluster;
        return [key, leftVms(cluster, unfenced[key] ?? [], failovers[key] ?? [], disks, vms)];
      }),
    ),
);

function leftVms(
  { view, viewFrom, hosts }: Cluster,
  unfenced: readonly UnfencedHost[],
  failovers: readonly Failover[],
  sections: Record<string, QuorumDisksSection>,
  vms: Record<string, VmsSection>,
): Map<string, StrandedVm> {
  const left = new Map<string, StrandedVm>();
  if (viewFrom.freshness !== 'live') return left;
  const isOff = (name: string): boolean =>
    view.members.some((member) => member.name === name && !member.online) &&
    !unfenced.some((host) => host.name === name);
  const told = latestVmRecords(failovers.filter(({ ofVmware }) => !ofVmware));
  /** The VMs that ran on a host whose failover is about to begin. Undefined if it has begun. */
  const awaiting = (home: string): ReadonlySet<string> | undefined => {
    const lost = hosts.find(({ name }) => name === home);
    if (lost === undefined || !awaitsFailover(lost, view, failovers)) return undefined;
    const known = vms[lost.host?.id ?? '']?.vms ?? [];
    return new Set(known.filter(({ state }) => isActive(state)).map(({ uuid }) => uuid));
  };
  for (const { host: holder } of hosts) {
    if (holder?.freshness !== 'live') continue;
    for (const { home, definitions } of sections[holder.id]?.disks ?? []) {
      if (home === holder.name || !isOff(home)) continue;
      const ran = awaiting(home);
      for (const { uuid, name, memory = 0, vcpus = 1 } of definitions) {
        const pending = { uuid, name, home, outcome: 'pending' as const, reasons: [] };
        // Earlier failovers say nothing about this one.
        const now = ran === undefined ? told.get(uuid) : ran.has(uuid) ? pending : undefined;
        left.set(uuid, { uuid, name, home, holder, memory, vcpus, told: now ?? null });
      }
    }
  }
  return left;
}

/** True if the VM ran on a failed host, and its turn to restart has not come yet. */
export const isWaiting = (left: StrandedVm | null): boolean => left?.told?.outcome === 'pending';

/** True if the VM should run but no host could start it. */
export const isMissed = (left: StrandedVm | null): boolean =>
  left?.told?.outcome === 'refused' ||
  (left?.told?.outcome === 'stays-down' && left.told.byRule === undefined);
