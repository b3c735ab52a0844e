import { type Plan } from '../../../../contract/cluster/plan.ts';
import { type Finding } from '../../../../contract/finding.ts';
import { type InventoryVm } from '../../../../health/inventory/inventoryVm.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import type { VmView } from '../texts/list.ts';
import { type VmStatus } from '../vmWords.ts';

/** A VM as lists and pages show it: with links, with words, and with what is too costly for each judging. */
export interface ShownVm extends InventoryVm {
  runningOn: { name: string; href: string }[];
  status: VmStatus;
  protection: VmStatus;
  /** True if another host could start it. */
  failsOver: boolean;
  /** True if that host would be of another platform, which plans leave out. */
  leavesPlatform?: boolean;
  /** True if it would start only on an admin's word. Absent if the fencing of its cluster decides. */
  awaitsAdmin?: boolean;
  /** The filters that show it. */
  views: Partial<Record<VmView, boolean>>;
}

export const awaitsAdmin = (row: ShownVm, { view }: Cluster): boolean =>
  row.failsOver && (row.awaitsAdmin ?? view.fencing.method === 'none');

/** Why nothing would restart it now. The failure of a host without a vote costs no quorum. */
export const blockerOf = (
  row: InventoryVm,
  { view }: Cluster,
  problems: Finding[] = [],
): Finding | undefined =>
  problems.find(
    ({ id, severity }) =>
      severity === 'error' && !(row.vmware && view.quorate && id === 'readiness-no-quorum'),
  );

/** Of a plan that leaves its platform out, only a rule holds. */
export const planFor = (row: ShownVm, planned: Plan['vms'][number] | undefined): typeof planned =>
  !row.leavesPlatform || (planned?.outcome === 'stays-down' && planned.cause === 'rule')
    ? planned
    : undefined;
