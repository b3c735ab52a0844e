import type { BackupSettings } from '../../contract/backups/backup.ts';
import { isChosen } from '../../contract/backups/chosenVms.ts';
import type { BackupRow } from '../site/backups.ts';

/** `slot`: on VMware, where targets shift when a disk is added or removed. */
export interface PresentDisk {
  target: string;
  slot?: string | undefined;
}

/** The disks that the next restore point should hold and the last one does not. What no backup can hold is reported apart. */
export function lackingDisks(
  row: BackupRow,
  disks: readonly PresentDisk[],
  { jobs }: BackupSettings,
): string[] {
  const { targets, slots, leftOut = [] } = row.last ?? {};
  if (targets === undefined) return [];
  const isAccountedFor = ({ target, slot }: PresentDisk): boolean => {
    const name =
      slot === undefined || slots === undefined
        ? target
        : Object.keys(slots).find((each) => slots[each] === slot);
    return (
      targets.includes(name ?? '') || leftOut.some((each) => each.target === name && each.kind !== 'excluded')
    );
  };
  // A copy has what its source has.
  const isExcluded = ({ target, slot }: PresentDisk): boolean =>
    jobs
      .filter(
        ({ repository, vms }) =>
          (row.from !== undefined || repository === row.repository) && isChosen(vms, row),
      )
      .flatMap(({ exclude = [] }) => exclude)
      .some((each) => (each.vm ?? row.uuid) === row.uuid && [target, slot].includes(each.slot ?? each.disk));
  return disks
    .filter((disk) => !isAccountedFor(disk) && !isExcluded(disk))
    .map(({ target, slot }) => slot ?? target);
}
