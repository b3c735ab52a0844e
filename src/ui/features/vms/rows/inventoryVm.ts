import { type Plan } from '../../../../contract/cluster/plan.ts';
import { type Finding } from '../../../../contract/finding.ts';
import { type Vm } from '../../../../contract/host-api/hostState.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { type VmRow } from '../../../../health/site/vms.ts';
import { type EsxiVm } from '../../../../health/site/vmware.ts';
import { type VmAction } from '../texts/actions.ts';
import type { VmView } from '../texts/list.ts';
import { type VmStatus } from '../vmWords.ts';

/** `node`: the host that carries an action out. With `whyNot`, it is shown but cannot be chosen. */
export interface Ability {
  node: string;
  onVmware?: true;
  whyNot?: string | undefined;
}

/** A VM of any platform, as lists and pages show it. */
export interface InventoryVm
  extends Pick<VmRow, 'uuid' | 'name' | 'state' | 'live' | 'staleSince' | 'home' | 'awaySince' | 'findings'>,
    Pick<Vm, 'memory' | 'vcpus' | 'copy'> {
  /** Unique, unlike the UUID: two VMs may have the same, and one that VMware calls invalid has none. */
  key: string;
  clusterKey: string;
  platform: string;
  runningOn: { name: string; href: string }[];
  status: VmStatus;
  protection: VmStatus;
  /** True if another host could start it. */
  failsOver: boolean;
  /** True if that host would be of another platform, which plans leave out. */
  leavesPlatform?: boolean;
  isReplicated: boolean;
  /** True if it would start only on an admin's word. Absent if the fencing of its cluster decides. */
  awaitsAdmin?: boolean;
  /** The filters that show it. */
  views: Partial<Record<VmView, boolean>>;
  ability: (action: VmAction) => Ability | undefined;
  hasScreens: boolean;
  /** ID of the Linux host that reports its load and its replica. */
  reporterId: string;
  /** Of one core, if it is not in the load of that host. */
  cpuPercent?: number | undefined;
  /** Of its definition on a quorum disk. */
  sync?: VmRow['sync'] | undefined;
  /** One of these is set, for the panels and dialogs that only its platform has. */
  kvm?: VmRow;
  vmware?: EsxiVm;
}

/** It has the UUID of another VM, so what is known by UUID is about that one. */
export const isTwin = ({ findings }: InventoryVm): boolean =>
  findings.some(({ id }) => id === 'vmware-same-uuid');

export const awaitsAdmin = (row: InventoryVm, { view }: Cluster): boolean =>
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
export const planFor = (row: InventoryVm, planned: Plan['vms'][number] | undefined): typeof planned =>
  !row.leavesPlatform || (planned?.outcome === 'stays-down' && planned.cause === 'rule')
    ? planned
    : undefined;
