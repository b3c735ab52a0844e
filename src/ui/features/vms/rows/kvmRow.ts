import { isDoubt } from '../../../../contract/host-api/protection.ts';
import { isOutdated } from '../../../../contract/vm/copies.ts';
import { isRunning } from '../../../../contract/vm/vm.ts';
import { actionsFor } from '../../../../contract/vm/vmPower.ts';
import { isMissed, isWaiting } from '../../../../health/site/leftVms.ts';
import { isUntried, responsibleInstance, type VmRow } from '../../../../health/site/vms.ts';
import { routeHref } from '../../../routes/routes.ts';
import { lacksReplica } from '../../replicas/useReplicas.ts';
import { type VmAction } from '../texts/actions.ts';
import { texts } from '../texts/list.ts';
import { isOnSingleHost, protectionStatus, rowStatus } from '../vmWords.ts';
import { type Ability, type InventoryVm } from './inventoryVm.ts';

export function kvmRow(row: VmRow): InventoryVm {
  const { uuid, live, state, left, home, runningOn, awaySince, sync } = row;
  const { vm, host } = row.shown;
  const hasPeers = !isOnSingleHost(row);
  return {
    ...row,
    key: `${uuid}@${home}`,
    clusterKey: row.clusterKey ?? '',
    platform: 'KVM',
    memory: vm.memory,
    vcpus: vm.vcpus,
    copy: vm.copy,
    runningOn: runningOn.map(({ id, name }) => ({ name, href: routeHref({ screen: 'host', hostId: id }) })),
    status: rowStatus(row),
    protection: { ...protectionStatus(row), ...(!row.protected && { because: firstReason(row) }) },
    failsOver: hasPeers && live && state !== 'unknown' && row.protected && !isUntried(row),
    isReplicated: vm.protection.replicated === true,
    views: {
      running: live && isRunning(state) && !isOutdated(vm),
      down: isMissed(left) || isWaiting(left) || row.whyDown !== undefined,
      paused: live && state === 'paused',
      // One that moved and was then shut down starts again where it was moved to.
      away: awaySince !== null || (runningOn.length === 1 && runningOn[0]?.name !== home),
      // What a VM that is down needs is a host, not protection.
      unprotected: !row.protected && !isMissed(left) && row.whyDown === undefined,
      'not-current': hasPeers && sync !== 'current',
    },
    ability: (action) => abilityOf(row, action),
    hasScreens: true,
    reporterId: host.id,
    sync: hasPeers ? sync : undefined,
    kvm: row,
  };
}

function firstReason({ findings }: VmRow): string {
  const words = texts.row;
  const [first, ...more] = [
    ...findings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(isDoubt),
  ];
  if (first === undefined) return words.because(words.noReason);
  const title = first.title.charAt(0).toLowerCase() + first.title.slice(1);
  return words.because(more.length > 0 ? words.andMore(title, more.length) : title);
}

/** None if it runs on two hosts: the admin has to decide there which one to stop. */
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
