import type { Vm } from '../../../../contract/host-api/hostState.ts';
import { actionsFor, type PowerAction } from '../../../../contract/vm/vmPower.ts';
import { responsibleInstance, type VmRow } from '../../../../health/site/vms.ts';
import type { VmAction } from '../texts/actions.ts';

/** In the order of a menu: the most destructive action comes last. */
const vmActions: readonly VmAction[] = [
  'start',
  'start-on',
  'shut-down',
  'reboot',
  'pause',
  'resume',
  'migrate',
  'force-off',
];

/** A VM, and the host that performs the action on it. */
export interface Target {
  node: string;
  uuid: string;
  name: string;
}

export const addressOf = ({ node, uuid }: Target) => ({ node, uuid });

export interface OfferedAction {
  action: VmAction;
  /** The VMs to which the action applies. */
  targets: Target[];
}

type Doing = ReadonlyMap<string, PowerAction>;

/**
 * The actions that are possible on these VMs now. Leaves out actions that apply to none of them. `doing`: what
 * admins are doing to VMs already, by uuid.
 */
export function offeredActions(rows: readonly VmRow[], doing: Doing): OfferedAction[] {
  return vmActions
    .map((action) => ({
      action,
      targets: rows.flatMap((row) =>
        isRepeated(doing.get(row.uuid), action) ? [] : (targetOf(row, action) ?? []),
      ),
    }))
    .filter(({ targets }) => targets.length > 0);
}

/** True if the VM is being started, or if the request would not differ from the one that its guest has. */
const isRepeated = (doing: PowerAction | undefined, action: VmAction): boolean =>
  doing === action || (doing === 'start' && action === 'start-on');

/**
 * Null if the state of the VM is not known, or if it runs on two hosts: the admin has to decide at the hosts
 * which one to stop.
 */
function targetOf(row: VmRow, action: VmAction): Target | null {
  if (!row.live || row.runningOn.length > 1) return null;
  // A copy that is not the VM has actions of its own.
  if (row.shown.vm.copy !== undefined) return null;
  // If a VM is down together with its host, only the quorum disk of that host is left.
  if (row.left !== null)
    return action === 'start-on' ? { node: row.left.holder.name, uuid: row.uuid, name: row.name } : null;
  const { host, vm } = responsibleInstance(row);
  return isApplicable(action, vm) ? { node: host.name, uuid: row.uuid, name: row.name } : null;
}

/** A paused guest can be migrated like a running one, but not while the hypervisor is working on it. */
function isApplicable(action: VmAction, vm: Vm): boolean {
  if (vm.protection.alone && (action === 'migrate' || action === 'start-on')) return false;
  if (action === 'migrate')
    return vm.state === 'running' || (vm.state === 'paused' && vm.pause?.reason !== 'busy');
  return actionsFor(vm).includes(action === 'start-on' ? 'start' : action);
}
