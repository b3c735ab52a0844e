import { folderSchema } from '../../../../contract/backups/backup.ts';
import {
  type DiskFormat,
  type RestoreStart,
  type RestoreTarget,
  restoreTargetSchema,
} from '../../../../contract/backups/backupWork.ts';
import { type LibvirtObject } from '../../../../contract/backups/site.ts';

/** What to do with a restore point, as entered in the dialog. */
export interface RestoreForm {
  /** `esxi-in-place`, `esxi-new-vm`: the same on an ESXi host. */
  kind: Exclude<RestoreTarget['kind'], 'vmware'> | 'esxi-in-place' | 'esxi-new-vm';
  /** Targets of the selected disks. */
  disks: readonly string[];
  name: string;
  /** Empty for the folder of the VM's disks. Disk images need a folder. */
  folder: string;
  format: DiskFormat;
  start: RestoreStart;
  decrypt?: boolean | undefined;
  basicHardware?: true | undefined;
  recreate?: readonly LibvirtObject[] | undefined;
  esxi?: { host: string; datastore: string };
}

export interface RestoreProblems {
  name?: string;
  folder?: string;
}

/** `isGone`: true if no host has the VM any more. */
interface OfVm {
  targets: readonly string[];
  isGone: boolean;
  /** True if its disks have no folder on KVM yet. */
  needsFolder?: boolean;
}

export const isToEsxi = (kind: RestoreForm['kind']): boolean => kind.startsWith('esxi-');

/** True if the admin can select a host and a folder. A VM that is rolled back stays where it is. */
export const hasPlaceChoice = (
  { kind }: Pick<RestoreForm, 'kind'>,
  { isGone }: Pick<OfVm, 'isGone'>,
): boolean => !isToEsxi(kind) && (kind !== 'in-place' || isGone);

/** True if the admin can select single disks. A new VM needs all of them. */
export const hasDiskChoice = ({ kind }: Pick<RestoreForm, 'kind'>, { targets, isGone }: OfVm): boolean =>
  targets.length > 1 && (kind === 'images' || (kind === 'in-place' && !isGone));

/**
 * The restore described by the fields, or what is wrong with which field. Ignores fields that are not shown.
 */
export function readRestore(
  form: RestoreForm,
  vm: OfVm,
): { value: RestoreTarget } | { problems: RestoreProblems } {
  const { kind, disks, name, folder, format, start, decrypt, basicHardware, recreate } = form;
  const isWanted =
    hasPlaceChoice(form, vm) && (kind === 'images' || vm.needsFolder === true || folder.trim() !== '');
  const path = isWanted ? folderSchema.safeParse(folder) : undefined;
  const isPart = hasDiskChoice(form, vm) && disks.length < vm.targets.length;
  const to = restoreTargetSchema.safeParse({
    kind,
    start,
    format,
    name,
    decrypt,
    basicHardware,
    recreate,
    ...(isToEsxi(kind)
      ? { ...form.esxi, kind: 'vmware', name: kind === 'esxi-new-vm' ? name : undefined }
      : {}),
    // A wrong folder is reported below.
    ...(path === undefined ? {} : { folder: path.data ?? '/' }),
    ...(isPart ? { disks } : {}),
  });
  const problems = {
    ...(path?.success === false ? { folder: path.error.issues[0]?.message ?? '' } : {}),
    ...(to.success ? {} : { name: to.error.issues[0]?.message ?? '' }),
  };
  return to.success && Object.keys(problems).length === 0 ? { value: to.data } : { problems };
}
