import { isVaultJob } from '../../contract/backups/backup.ts';
import { isUnplugged, type RepositoryView } from '../../contract/backups/backupStatus.ts';
import { isGap } from '../../contract/backups/leftOut.ts';
import { storeKindOf } from '../../contract/backups/vault.ts';
import { type BackupRow, type ClusterBackups, isUpToDate, selectBackups } from '../site/backups.ts';
import { memoize } from '../site/memoize.ts';
import { type SiteState } from '../site/state.ts';
import { type EsxiVm, selectVmware } from '../site/vmware.ts';
import { sharesStorage } from './besideVms.ts';
import { lackingDisks, type PresentDisk } from './lackingDisks.ts';

/** `doubt`: why its last point may not bring the VM back, although the job is up to date. `needsNew`: a new point would help. */
export type JudgedBackup = BackupRow & { doubt: string | undefined; needsNew: boolean };

/** What would bring a VM back. */
export interface VmBackups {
  /** `isBeside`: lost together with a disk of the VM. `isUntraced`: the host could not rule that out. */
  rows: (JudgedBackup & { isBeside: boolean; isUntraced: boolean })[];
  /** `safeUntil`: until when an intruder on a host cannot delete it, in Unix milliseconds. */
  copies: (JudgedBackup & { isInVault: boolean; safeUntil: number })[];
  survivesStorageUntil: number;
  survivesSiteUntil: number;
}

export const noVmBackups: VmBackups = { rows: [], copies: [], survivesStorageUntil: 0, survivesSiteUntil: 0 };

/** USB disks have no lock: they are safe because they are carried away. */
function safeUntilOf(vault: RepositoryView['vault'], { last }: BackupRow): number {
  if (vault !== undefined && storeKindOf(vault.address) === 'usb') return Number.POSITIVE_INFINITY;
  return last?.seal?.isLocked ? last.seal.until : 0;
}

function whyUnreadable(view: RepositoryView | undefined): string | undefined {
  return view === undefined || view.id !== undefined || isUnplugged(view) ? undefined : view.error?.message;
}

/** Hosts up to 0.3.0 do not tell what is mounted at a folder. */
const whyUnplaced = (view: RepositoryView | undefined): string | undefined =>
  view?.folder.startsWith('/') && view.source === undefined
    ? 'Its host does not tell which storage holds it. Update the host program, if that is offered.'
    : undefined;

/** Workstation may run on the Linux host itself, which traces only the disks of libvirt's VMs. */
const whySameMachine = (
  { host }: BackupRow,
  view: RepositoryView | undefined,
  vm: EsxiVm | undefined,
): string | undefined =>
  vm?.host.known.address === host.address &&
  vm.host.known.workstation !== undefined &&
  view?.sameDisk !== undefined
    ? 'It is on the same machine as the VM, perhaps on the same disk.'
    : undefined;

const whyIncomplete = (lacking: readonly string[]): string | undefined =>
  lacking.length === 0 ? undefined : `It lacks disks that the next one will have: ${lacking.join(', ')}.`;

const selectOnVmware = memoize(
  [selectVmware] as const,
  (sites) => new Map(Object.values(sites).flatMap(({ vms }) => vms.map((vm) => [vm.uuid, vm]))),
);

/** By cluster key, then by UUID. What a host that is out of touch has last said counts until the next backup is due. */
export const selectVmBackups = memoize(
  [
    selectBackups,
    (state: SiteState) => state.sections.vms,
    (state: SiteState) => state.sections.backups,
    selectOnVmware,
  ] as const,
  (all, vms, sections, onVmware): Record<string, ReadonlyMap<string, VmBackups>> => {
    const viewOf = ({ host, repository }: BackupRow): RepositoryView | undefined =>
      sections[host.id]?.repositories.find(({ name }) => name === repository);
    const storageOf = (row: BackupRow): { isBeside: boolean; isUntraced: boolean } => {
      const { host, uuid } = row;
      const view = viewOf(row);
      const section = vms[host.id];
      const vm = section?.vms.find((each) => each.uuid === uuid);
      if (!view || !section || !vm) return { isBeside: false, isUntraced: false };
      return {
        isBeside: sharesStorage(view, vm, section, host.name),
        isUntraced: Boolean(view.sameDisk?.unknown.length),
      };
    };
    const disksOf = ({ host, uuid }: BackupRow): readonly PresentDisk[] | undefined =>
      onVmware
        .get(uuid)
        ?.disks?.map((target, index) => ({ target, slot: onVmware.get(uuid)?.slots?.[index] })) ??
      vms[host.id]?.vms
        .find((vm) => vm.uuid === uuid)
        ?.disks.flatMap(({ target, source }) =>
          source === undefined || /\.iso$/i.test(source) ? [] : { target },
        );
    // Only one host checks a vault. All know it by its ID.
    const atRisk = new Map(
      Object.values(sections).flatMap(({ problems, repositories }) =>
        problems
          .filter(({ id }) => id === 'vault-at-risk')
          .map(({ subject, title }) => [repositories.find(({ name }) => name === subject)?.id, `${title}.`]),
      ),
    );
    const byUuid = ({ rows, copies, settings }: ClusterBackups): Map<string, VmBackups> => {
      const found = new Map<string, VmBackups>();
      for (const row of [...rows, ...copies]) {
        const own = found.get(row.uuid) ?? { ...noVmBackups, rows: [], copies: [] };
        found.set(row.uuid, own);
        const storage = storageOf(row);
        const view = viewOf(row);
        const lacking = lackingDisks(row, disksOf(row) ?? [], settings);
        const needsNew = whyUnreadable(view) === undefined && (!isUpToDate(row) || lacking.length > 0);
        const doubt =
          whyUnreadable(view) ??
          whyUnplaced(view) ??
          whySameMachine(row, view, onVmware.get(row.uuid)) ??
          (view?.vault && atRisk.get(view.id)) ??
          whyIncomplete(lacking);
        const safeUntil = safeUntilOf(view?.vault, row);
        const isInVault = isVaultJob(settings, row);
        if (row.from === undefined) own.rows.push({ ...row, ...storage, doubt, needsNew });
        else own.copies.push({ ...row, isInVault, safeUntil, doubt, needsNew });
        if (!isUpToDate(row) || doubt !== undefined || row.last?.leftOut?.some(isGap)) continue;
        const until =
          row.host.freshness === 'live' ? Number.POSITIVE_INFINITY : (row.last?.at ?? 0) + row.interval;
        if (!storage.isBeside) own.survivesStorageUntil = Math.max(own.survivesStorageUntil, until);
        own.survivesSiteUntil = Math.max(own.survivesSiteUntil, Math.min(until, safeUntil));
      }
      return found;
    };
    return Object.fromEntries(Object.entries(all).map(([key, backups]) => [key, byUuid(backups)]));
  },
);
