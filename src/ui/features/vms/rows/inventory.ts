import { useMemo } from 'react';
import { isActive } from '../../../../contract/vm/vm.ts';
import { type PowerAction } from '../../../../contract/vm/vmPower.ts';
import { type InventoryVm, isTwin } from '../../../../health/inventory/inventoryVm.ts';
import { selectVmwareVms } from '../../../../health/inventory/vmwareVms.ts';
import { selectEsxiIncidents } from '../../../../health/problems/esxiIncidents.ts';
import { kvmRestart } from '../../../../health/restart/kvmRestart.ts';
import { selectRestartSites } from '../../../../health/restart/site.ts';
import { memoize, memoizeEach } from '../../../../health/site/memoize.ts';
import { selectListedVmRows } from '../../../../health/site/vms.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { type Route } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/states.ts';
import { type VmStatus } from '../vmWords.ts';
import { kvmRow } from './kvmRow.ts';
import { type ShownVm } from './shownVm.ts';
import { vmwareRows } from './vmwareRows.ts';

/** A row stays the same object while its VM and the verdict on it do, so that it is not drawn again. */
const rowsOnKvm = memoizeEach(kvmRow);
const selectOnKvm = memoize([selectListedVmRows, selectRestartSites] as const, (rows, sites) => {
  const inputs = rows.map((row): [string, Parameters<typeof kvmRow>] => {
    const site = sites.get(row.clusterKey ?? '');
    const id = `${row.clusterKey ?? row.shown.host.id}/${row.uuid}`;
    return [id, [row, kvmRestart(row, site), site?.inMaintenance ?? []]];
  });
  return [...rowsOnKvm(new Map(inputs)).values()];
});
const rowsOfEach = memoizeEach(vmwareRows);
const selectOnVmware = memoize(
  [selectRestartSites, selectVmwareVms, selectVmware, selectEsxiIncidents] as const,
  (sites, vms, vmware, incidents) => {
    const inputs = [...sites].map(([key, site]): [string, Parameters<typeof vmwareRows>] => [
      key,
      [vms.get(key), vmware[key], incidents[key] ?? [], site],
    ]);
    return [...rowsOfEach(new Map(inputs)).values()].flat();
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
