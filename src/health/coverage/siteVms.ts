import type { BackupsSection } from '../../contract/backups/backupStatus.ts';
import { isChosen } from '../../contract/backups/chosenVms.ts';
import { isOutdated } from '../../contract/vm/copies.ts';
import type { InventoryVm } from '../inventory/inventoryVm.ts';
import { kvmVm } from '../inventory/kvmVm.ts';
import { selectVmwareVms, type VmOnVmware } from '../inventory/vmwareVms.ts';
import {
  type BackupRow,
  type ClusterBackups,
  isMissing,
  isUpToDate,
  selectBackups,
} from '../site/backups.ts';
import { selectClusters } from '../site/clusters.ts';
import type { HostIdentity } from '../site/hosts.ts';
import { memoize, memoizeEach } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import { selectVmRows, type VmRow, vmRowsOf } from '../site/vms.ts';

/**
 * | | |
 * |---|---|
 * | `backed-up` | it has a recent restore point |
 * | `failing` | its points are late or damaged, which its host reports |
 * | `waiting` | a job has chosen it, and no point is known yet |
 * | `passed-over` | a job has chosen it, and no host can take it |
 * | `no-job` | no job has chosen it |
 * | `excluded` | a job for all VMs leaves it out |
 * | `unknown` | its host does not report, which is a problem itself; or it has just booted, and not looked yet |
 */
export type Coverage =
  'backed-up' | 'failing' | 'waiting' | 'passed-over' | 'no-job' | 'excluded' | 'unknown';

/** What monitoring reports of a VM, and whether backups cover it. */
export interface SiteVm extends Pick<InventoryVm, 'uuid' | 'name' | 'reporter' | 'isRunning' | 'isWanted'> {
  /** Only for an active VM on KVM, in a cluster of several hosts. False before its first trial. */
  isProtected?: boolean;
  coverage: Coverage;
  /** For `passed-over`. */
  why?: string | undefined;
}

/** By cluster key, and under '' for hosts without a cluster: each VM that exists, once. */
export const selectSiteVms = memoize(
  [
    selectClusters,
    selectVmRows,
    selectVmwareVms,
    selectBackups,
    (state: SiteState) => state.sections.backups,
  ] as const,
  (clusters, rows, vmware, backups, sections): Record<string, SiteVm[]> => {
    const inputs = [...clusters, { key: '', view: { members: [] } }].map(
      ({ key, view }): [string, Parameters<typeof vmsOfCluster>] => [
        key,
        [vmRowsOf(rows, key || null), view.members.length > 1, vmware.get(key), backups[key], sections],
      ],
    );
    return Object.fromEntries(vmsOfEach(new Map(inputs)));
  },
);

const vmsOfEach = memoizeEach(vmsOfCluster);

function vmsOfCluster(
  rows: readonly VmRow[],
  hasOtherHosts: boolean,
  vmware: readonly VmOnVmware[] | undefined,
  backups: ClusterBackups | undefined,
  sections: Record<string, BackupsSection>,
): SiteVm[] {
  const found = new Map(rows.map((row) => [row.uuid, kvmVm(row)]));
  for (const vm of vmware ?? []) {
    // An outdated copy is not the VM, and an invalid VM has a finding of its own.
    if (isOutdated(vm) || !vm.vmware.valid) continue;
    const uuid = vm.uuid || vm.vmware.vmx;
    if (!found.has(uuid) || (vm.isWanted && found.get(uuid)?.isRunning !== true)) found.set(uuid, vm);
  }
  const cover = coverageBy(backups, sections);
  return [...found].map(([uuid, { name, reporter, isRunning, isWanted, isProtected, liveHosts }]) => {
    const vm: Omit<SiteVm, 'coverage'> = { uuid, name, reporter, isRunning, isWanted };
    if (hasOtherHosts && isProtected !== undefined) vm.isProtected = isProtected;
    return Object.assign(vm, cover(vm, liveHosts));
  });
}

function coverageBy(backups: ClusterBackups | undefined, sections: Record<string, BackupsSection>) {
  const jobs = (backups?.settings.jobs ?? []).filter(({ from }) => from === undefined);
  const rows = new Map<string, BackupRow[]>();
  for (const row of backups?.rows ?? []) rows.set(row.uuid, [...(rows.get(row.uuid) ?? []), row]);
  return (
    vm: Pick<SiteVm, 'uuid' | 'name'>,
    on: readonly HostIdentity[],
  ): Pick<SiteVm, 'coverage' | 'why'> => {
    if (backups === undefined || on.length === 0) return { coverage: 'unknown' };
    if (!jobs.some(({ vms }) => isChosen(vms, vm)))
      return { coverage: jobs.some(({ vms }) => vms.kind === 'all') ? 'excluded' : 'no-job' };
    const reported = rows.get(vm.uuid) ?? [];
    const own = reported.filter(({ host }) => host.freshness === 'live');
    if (own.some(isUpToDate)) return { coverage: 'backed-up' };
    if (own.some((row) => isMissing(row) || row.damage !== undefined)) return { coverage: 'failing' };
    const reasons = on.map(({ id }) => sections[id]?.passedOver?.[vm.uuid]);
    if (own.length > 0) return { coverage: 'waiting' };
    if (!reasons.includes(undefined)) return { coverage: 'passed-over', why: reasons[0] };
    // Hosts look once a minute. Until then, what the VM's failed host has last said is all that is known.
    if (reported.some(isUpToDate)) return { coverage: 'backed-up' };
    const hasLooked = on.some(({ id }) => sections[id]?.repositories.length !== 0);
    return { coverage: hasLooked ? 'waiting' : 'unknown' };
  };
}
