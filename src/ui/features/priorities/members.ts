import { useMemo } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { VmRow } from '../../../health/site/vms.ts';
import { type EsxiVm, runsNow, selectVmware, siteHostOf } from '../../../health/site/vmware.ts';
import { planHost } from '../../../planner/vmware/planInput.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import type { ConsoleState } from '../../store/state.ts';
import { type ClusterVms, type ListedVm, useClusterVms } from '../../store/useClusterVms.ts';

/** The part of a row of the list of VMs that an ESXi host can tell as well. */
export interface PolicyVm extends ListedVm, Pick<VmRow, 'state'> {
  shown: { vm: { memory: number } };
}

export type PolicyVms = ClusterVms<PolicyVm>;

/** The VMs that the policy applies to: those of the cluster, and of its ESXi hosts. */
export function usePolicyVms(cluster: Cluster): PolicyVms {
  const own = useClusterVms(cluster);
  const ofEsxi = useConsole((state) => selectVmware(state)[cluster.key]?.vms);
  return useMemo(() => {
    if (ofEsxi === undefined || ofEsxi.length === 0) return own;
    const byUuid = new Map<string, PolicyVm>(own.byUuid);
    // Of two VMs with one UUID, that which runs counts.
    for (const vm of [...ofEsxi.filter(runsNow), ...ofEsxi.filter(({ valid }) => valid)])
      if (!byUuid.has(vm.uuid)) byUuid.set(vm.uuid, rowOf(vm));
    const nameOf = (uuid: string): string => byUuid.get(uuid)?.name ?? own.nameOf(uuid);
    return { rows: [...byUuid.values()], byUuid, nameOf };
  }, [own, ofEsxi]);
}

const rowOf = ({ uuid, name, memory, power, host }: EsxiVm): PolicyVm => ({
  ...{ uuid, name, home: host.name, shown: { vm: { memory } } },
  ...(power === 'on'
    ? { state: 'running', runningOn: [{ name: host.name }] }
    : { state: 'shut-off', runningOn: [] }),
});

interface Load {
  memoryTotal: number;
  memoryFree: number;
  cpuPercent: number;
}

export type PolicyHost = { name: string } & (
  | { isEsxi: false; hostId: string | null }
  | { isEsxi: true; load: Load | undefined }
);

/** The hosts of the cluster, then its ESXi hosts. */
export function usePolicyHosts(cluster: Cluster): PolicyHost[] {
  const esxi = useConsole((state) => selectVmware(state)[cluster.key]?.hosts);
  return useMemo(
    () => [
      ...cluster.hosts.map(
        ({ name, host }): PolicyHost => ({
          name,
          isEsxi: false,
          hostId: host?.freshness === 'live' ? host.id : null,
        }),
      ),
      ...(esxi ?? []).map(
        (host): PolicyHost => ({
          name: host.name,
          isEsxi: true,
          load: host.live ? planHost(siteHostOf(host)) : undefined,
        }),
      ),
    ],
    [cluster.hosts, esxi],
  );
}

/** Undefined unless the host reports now. */
export const loadOf = (state: ConsoleState, host: PolicyHost | undefined): Load | undefined =>
  host?.isEsxi === false ? state.sections.load[host.hostId ?? ''] : host?.load;
