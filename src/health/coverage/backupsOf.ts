import { isVaultJob } from '../../contract/backups/backup.ts';
import { isGap } from '../../contract/backups/leftOut.ts';
import { storageAt } from '../../contract/host-api/storage.ts';
import { type BackupRow, type ClusterBackups, isUpToDate, selectBackups } from '../site/backups.ts';
import { memoize } from '../site/memoize.ts';
import { type SiteState } from '../site/state.ts';

/** What would bring a VM back. */
export interface VmBackups {
  /** `isBeside`: its repository is on a file system that has a disk of the VM. */
  rows: (BackupRow & { isBeside: boolean })[];
  copies: (BackupRow & { isInVault: boolean })[];
  survivesStorage: boolean;
  survivesSite: boolean;
}

export const noVmBackups: VmBackups = { rows: [], copies: [], survivesStorage: false, survivesSite: false };

/** By cluster key, then by UUID. What a host that is out of touch has last said does not count as recent. */
export const selectVmBackups = memoize(
  [
    selectBackups,
    (state: SiteState) => state.sections.vms,
    (state: SiteState) => state.sections.backups,
  ] as const,
  (all, vms, sections): Record<string, ReadonlyMap<string, VmBackups>> => {
    const isBesideVm = ({ host: { id }, uuid, repository }: BackupRow): boolean => {
      const mounted = sections[id]?.repositories.find(({ name }) => name === repository)?.source;
      const { disks = [] } = vms[id]?.vms.find((vm) => vm.uuid === uuid) ?? {};
      return (
        mounted !== undefined &&
        disks.some(
          ({ source = '' }) =>
            !/\.iso$/i.test(source) && storageAt(source, vms[id]?.storage ?? [])?.source === mounted,
        )
      );
    };
    const byUuid = ({ rows, copies, settings }: ClusterBackups): Map<string, VmBackups> => {
      const found = new Map<string, VmBackups>();
      for (const row of [...rows, ...copies]) {
        const own = found.get(row.uuid) ?? { ...noVmBackups, rows: [], copies: [] };
        found.set(row.uuid, own);
        const isBeside = isBesideVm(row);
        const isInVault = isVaultJob(settings, row);
        if (row.from === undefined) own.rows.push({ ...row, isBeside });
        else own.copies.push({ ...row, isInVault });
        const isGood = row.host.freshness === 'live' && isUpToDate(row) && !row.last?.leftOut?.some(isGap);
        own.survivesStorage ||= isGood && !isBeside;
        own.survivesSite ||= isGood && isInVault;
      }
      return found;
    };
    return Object.fromEntries(Object.entries(all).map(([key, backups]) => [key, byUuid(backups)]));
  },
);
