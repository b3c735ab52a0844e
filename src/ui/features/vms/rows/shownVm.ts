import { type InventoryVm } from '../../../../health/inventory/inventoryVm.ts';
import { type Restart } from '../../../../health/restart/restart.ts';
import type { VmView } from '../texts/list.ts';
import { type VmStatus } from '../vmWords.ts';

/** A VM as lists and pages show it: with links, with words, and with what is too costly for each judging. */
export interface ShownVm extends InventoryVm {
  runningOn: { name: string; href: string }[];
  status: VmStatus;
  restart: Restart;
  /** `restart` in words. */
  protection: VmStatus;
  /** True if it would restart on another platform, which plans leave out. */
  leavesPlatform?: boolean;
  /** The filters that show it. */
  views: Partial<Record<VmView, boolean>>;
}

/** True if the sums of the Overview count the verdict on it: it runs on a host that reports, whatever its guest does. */
export const hasRestartAtStake = ({ copy, live, runningOn, kvm }: ShownVm): boolean =>
  copy === undefined && live && (runningOn.length > 0 || kvm?.state === 'unknown');
