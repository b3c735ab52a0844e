import type { Ability } from '../../../health/inventory/inventoryVm.ts';
import type { SiteDialogProps } from '../../components/dialogs/dialogProps.ts';

/** A VM, and the host that performs the action on it. */
export interface Target extends Ability {
  uuid: string;
  name: string;
}

export type TargetsDialogProps = SiteDialogProps & { vms: readonly Target[] };

export const addressOf = ({ node, uuid, onVmware }: Target) => ({ node, uuid, onVmware });
