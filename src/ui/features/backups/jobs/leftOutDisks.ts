import type { BackupJob, ChosenVms } from '../../../../contract/backups/backup.ts';
import type { VmBackup } from '../../../../contract/backups/backupStatus.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { isGap, isOtherStorage } from '../../../../contract/backups/leftOut.ts';
import { compareNames } from '../../../../util/words.ts';
import type { BackupVm, BackupVms } from '../../../store/useBackupVms.ts';
import { texts } from '../texts/index.ts';

const words = texts.leftOutDisks;

/** A disk that a job leaves out. */
export type Exclusion = NonNullable<BackupJob['exclude']>[number];
export type VmWithDisks = Pick<BackupVm, 'uuid' | 'name' | 'disks'>;
export type LastPoints = readonly Pick<VmBackup, 'uuid' | 'last'>[];
type Disk = BackupVm['disks'][number];

const names = (entry: Exclusion, uuid: string, { target, slot }: Disk): boolean =>
  (entry.vm ?? uuid) === uuid && (entry.slot === undefined ? entry.disk === target : entry.slot === slot);

export function keepsNoDisk({ uuid, disks }: VmWithDisks, exclude: readonly Exclusion[]): boolean {
  const read = disks.filter(({ device }) => !device);
  return read.length > 0 && read.every((disk) => exclude.some((entry) => names(entry, uuid, disk)));
}

/**
 * VMware's disks are named by their position. Ties each to its slot, and gives it the name that it has now. A
 * disk that no host reports stays as it is stored.
 */
export const withSlots = (exclude: readonly Exclusion[], vms: readonly VmWithDisks[]): Exclusion[] =>
  exclude.map((entry) => {
    const vm = vms.find(({ uuid }) => uuid === entry.vm);
    const now = vm?.disks.find((disk) => names(entry, vm.uuid, disk));
    return now?.slot === undefined ? entry : { ...entry, disk: now.target, slot: now.slot };
  });

export const keyOf = ({ vm, disk, slot }: Exclusion): string => `${vm ?? ''} ${slot ?? disk}`;

export interface DiskChoice {
  entry: Exclusion;
  label: string;
  /** Tells the disk from the others of its VM. */
  detail: string | undefined;
  /** True if the job leaves the disk of this name out of every VM. */
  isImplied: boolean;
}

interface DiskChoices {
  vms: Pick<BackupVms, 'rows' | 'nameOf'>;
  chosen: ChosenVms;
  points: LastPoints;
  /** What the job left out when its dialog was opened. These come first, and stay listed without a tick. */
  stored: readonly Exclusion[];
  exclude: readonly Exclusion[];
}

/** The disks that can be ticked: all that the job names, and those that its VMs can do without. */
export function diskChoices({ vms, chosen, points, stored, exclude }: DiskChoices): DiskChoice[] {
  const first = new Set(withSlots(stored, vms.rows).map(keyOf));
  const named = new Map(withSlots([...stored, ...exclude], vms.rows).map((entry) => [keyOf(entry), entry]));
  const ofEveryVm = exclude.filter(({ vm }) => vm === undefined);
  const pointsOf = Map.groupBy(points, ({ uuid }) => uuid);
  const namesakes = Map.groupBy(vms.rows, ({ name }) => name);
  const listed = vms.rows.flatMap((vm) => {
    const spare = isChosen(chosen, vm) ? spareDisks(vm, pointsOf.get(vm.uuid) ?? []) : [];
    const owner = namesakes.get(vm.name)?.length === 1 ? vm.name : words.namesake(vm.name, vm.home);
    return [...new Set([...vm.disks, ...spare])].flatMap((disk): DiskChoice[] => {
      const { target, slot, source } = disk;
      const entry = { vm: vm.uuid, disk: target, ...(slot !== undefined && { slot }) };
      if (!spare.includes(disk) && !named.has(keyOf(entry))) return [];
      const isImplied = ofEveryVm.some((each) => names(each, vm.uuid, disk));
      return [{ entry, label: words.disk(owner, target), detail: slot ?? source, isImplied }];
    });
  });
  const isListed = new Set(listed.map(({ entry }) => keyOf(entry)));
  const others = [...named.values()]
    .filter((entry) => !isListed.has(keyOf(entry)))
    .map((entry) => ({
      entry,
      label: words.disk(
        entry.vm === undefined ? words.everyVm : vms.nameOf(entry.vm),
        entry.slot ?? entry.disk,
      ),
      detail: entry.vm === undefined ? undefined : words.notListed,
      isImplied: false,
    }));
  const rank = ({ entry }: DiskChoice): number => (first.has(keyOf(entry)) ? 0 : 1);
  return [...others, ...listed].sort(
    (one, other) => rank(one) - rank(other) || compareNames(one.label, other.label),
  );
}

/**
 * A VM's only disk is not offered. What its backups cannot read is, such as a LUN or a shared folder, since they
 * count as incomplete until it is left out.
 */
function spareDisks({ disks }: VmWithDisks, points: LastPoints): Disk[] {
  const real = disks.filter(({ device }) => !device || device === 'lun');
  const unread = points
    .flatMap(({ last }) => last?.leftOut ?? [])
    .filter((each) => isGap(each) || isOtherStorage(each.target))
    .map(({ target }) => target);
  const lacking = [...new Set(unread)].map(
    (target) => disks.find((disk) => disk.target === target) ?? { target },
  );
  return [...(real.length > 1 ? real : []), ...lacking];
}
