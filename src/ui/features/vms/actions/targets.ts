import { type PowerAction } from '../../../../contract/vm/vmPower.ts';
import { type VmAction } from '../../../../health/inventory/inventoryVm.ts';
import type { Target } from '../../host-choice/target.ts';
import { type ShownVm } from '../rows/shownVm.ts';

/** In the order of a menu: the most destructive action comes last. */
const vmActions: readonly VmAction[] = [
  'start',
  'start-on',
  'shut-down',
  'reboot',
  'pause',
  'resume',
  'migrate',
  'replicate',
  'track-changes',
  'move-to-kvm',
  'kvm-fallback',
  'force-off',
];

export interface OfferedAction {
  action: VmAction;
  /** The VMs to which the action applies. */
  targets: Target[];
  rows: ShownVm[];
  /** Set if it applies to none. */
  whyNot: string | undefined;
}

type Doing = ReadonlyMap<string, PowerAction>;

/**
 * The actions that are possible on these VMs now. Leaves out actions that apply to none of them. `doing`: what
 * admins are doing to VMs already, by uuid.
 */
export function offeredActions(all: readonly ShownVm[], doing: Doing): OfferedAction[] {
  return vmActions.flatMap((action) => {
    // Their dialogs are about one VM.
    if (all.length > 1 && (action === 'replicate' || action === 'kvm-fallback')) return [];
    const found = all.flatMap((row) => {
      const ability = isRepeated(doing.get(row.uuid), action) ? undefined : row.ability(action);
      return ability === undefined ? [] : { row, target: { ...ability, uuid: row.uuid, name: row.name } };
    });
    const able = found.filter(({ target }) => target.whyNot === undefined);
    const whyNot = able.length === 0 ? found[0]?.target.whyNot : undefined;
    return found.length === 0
      ? []
      : { action, whyNot, targets: able.map(({ target }) => target), rows: able.map(({ row }) => row) };
  });
}

/** True if the VM is being started, or if the request would not differ from the one that its guest has. */
const isRepeated = (doing: PowerAction | undefined, action: VmAction): boolean =>
  doing === action || (doing === 'start' && action === 'start-on');
