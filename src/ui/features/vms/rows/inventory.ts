import { useMemo } from 'react';
import { isActive } from '../../../../contract/vm/vm.ts';
import { type PowerAction } from '../../../../contract/vm/vmPower.ts';
import { type InventoryVm, isTwin } from '../../../../health/inventory/inventoryVm.ts';
import { selectVmwareVms } from '../../../../health/inventory/vmwareVms.ts';
import { selectEsxiIncidents } from '../../../../health/problems/esxiIncidents.ts';
import { isPaused, selectClusters } from '../../../../health/site/clusters.ts';
import { memoize, memoizeByObject, memoizeEach } from '../../../../health/site/memoize.ts';
import { selectListedVmRows } from '../../../../health/site/vms.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { type Route } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/states.ts';
import { inPause, type VmStatus } from '../vmWords.ts';
import { kvmRow } from './kvmRow.ts';
import { type ShownVm } from './shownVm.ts';
import { vmwareRows } from './vmwareRows.ts';

/** A row stays the same object while its VM does, so that it is not drawn again. */
const rowOnKvm = memoizeByObject(kvmRow);
const selectOnKvm = memoize([selectListedVmRows] as const, (rows) => rows.map(rowOnKvm));
const rowsOfEach = memoizeEach(vmwareRows);
const selectOnVmware = memoize(
  [selectClusters, selectVmwareVms, selectVmware, selectEsxiIncidents] as const,
  (clusters, vms, sites, incidents) => {
    const inputs = clusters.map(({ key, hosts }): [string, Parameters<typeof vmwareRows>] => {
      const online = hosts.flatMap(({ name, member }) => (member?.online ? name : []));
      const machines = hosts.map(({ name, host }) => `${name} ${host?.address}`);
      return [key, [vms.get(key), sites[key], incidents[key] ?? [], online, machines]];
    });
    const paused = new Set(clusters.filter(isPaused).map(({ key }) => key));
    return [...rowsOfEach(new Map(inputs)).values()]
      .flat()
      .map((row) =>
        paused.has(row.clusterKey) && !row.views.unprotected
          ? { ...row, protection: inPause, failsOver: false }
          : row,
      );
  },
);

/** The VMs of all platforms. A copy that is not the VM has a row only if the VM has none in which it could stand. */
export const selectInventory = memoize([selectOnKvm, selectOnVmware] as const, (onKvm, onVmware) => {
  const all = [...onKvm, ...onVmware];
  return all.filter((row) => {
    if (row.copy === undefined) return true;
    const same = all.filter(({ uuid, clusterKey }) => uuid === row.uuid && clusterKey === row.clusterKey);
    return same[0] === row && same.every(({ copy }) => copy !== undefined);
  });
});

export function useInventory(key: string): ShownVm[] {
  const all = useConsole(selectInventory);
  return useMemo(() => all.filter(({ clusterKey }) => clusterKey === key), [all, key]);
}

/** By UUID if that is unambiguous, so that the page follows its VM to another host or platform. */
export function vmRoute(vm: InventoryVm): Route {
  return { screen: 'vm', key: vm.clusterKey, uuid: vm.uuid === '' || isTwin(vm) ? vm.key : vm.uuid };
}

export function useVm(clusterKey: string, id: string): ShownVm | undefined {
  const found = useInventory(clusterKey).filter(({ uuid, key }) => uuid === id || key === id);
  return found.find(({ views }) => views.running) ?? found[0];
}

/** `action`: what an admin is doing to it now. Its host reports a start before that has ended. */
export function statusDuring({ status, state, copy }: ShownVm, action: PowerAction | undefined): VmStatus {
  const word = action && texts.doing[action];
  return word !== undefined && copy === undefined && (action === 'start') === !isActive(state)
    ? { tone: 'working', word }
    : status;
}
