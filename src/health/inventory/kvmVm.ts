import { isActive, isStuck } from '../../contract/vm/vm.ts';
import { actionsFor } from '../../contract/vm/vmPower.ts';
import { memoizeByObject } from '../site/memoize.ts';
import { isOnSingleHost, isUntried, lacksReplica, responsibleInstance, type VmRow } from '../site/vms.ts';
import type { Ability, InventoryVm, VmAction } from './inventoryVm.ts';

export const kvmVm = memoizeByObject((row: VmRow): InventoryVm => {
  const { uuid, state, live, home, shown } = row;
  const { host, vm } = responsibleInstance(row);
  return {
    key: `${uuid}@${home}`,
    uuid,
    name: row.name,
    clusterKey: row.clusterKey ?? '',
    platform: 'KVM',
    state,
    live,
    staleSince: row.staleSince,
    home,
    awaySince: row.awaySince,
    findings: row.findings,
    memory: shown.vm.memory,
    vcpus: shown.vm.vcpus,
    copy: shown.vm.copy,
    isRunning: live && state !== 'unknown' ? state === 'running' : undefined,
    isWanted: state === 'running' || state === 'crashed' || (vm.pause !== undefined && isStuck(vm.pause)),
    isProtected: isActive(state) ? row.protected && !isUntried(row) && !row.isHaPaused : undefined,
    isReplicated: shown.vm.protection.replicated === true,
    ability: (action) => abilityOf(row, action),
    hasScreens: true,
    reporter: (row.left?.holder ?? host).name,
    reporterId: shown.host.id,
    liveHosts: row.instances.map((one) => one.host).filter(({ freshness }) => freshness === 'live'),
    sync: isOnSingleHost(row) ? undefined : row.sync,
    kvm: row,
  };
});

/** A VM that runs on two hosts has no action: the admin has to decide there which one to stop. */
function abilityOf(row: VmRow, action: VmAction): Ability | undefined {
  // A copy that is not the VM has actions of its own.
  if (!row.live || row.runningOn.length > 1 || row.shown.vm.copy !== undefined) return undefined;
  // If a VM is down together with its host, only the quorum disk of that host is left.
  if (row.left !== null) return action === 'start-on' ? { node: row.left.holder.name } : undefined;
  const { host, vm } = responsibleInstance(row);
  const own: readonly VmAction[] = actionsFor(vm);
  const withPeers: Partial<Record<VmAction, boolean>> = {
    'start-on': own.includes('start'),
    migrate: vm.state === 'running' || (vm.state === 'paused' && vm.pause?.reason !== 'busy'),
    replicate: lacksReplica(row) || vm.protection.replicated === true,
  };
  return own.includes(action) || (withPeers[action] && !isOnSingleHost(row))
    ? { node: host.name }
    : undefined;
}
