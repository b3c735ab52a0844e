import { folderSchema } from '../../../../contract/backups/backup.ts';
import {
  type DiskFormat,
  type RestoreStart,
  type RestoreTarget,
  restoreTargetSchema,
} from '../../../../contract/backups/restoreTarget.ts';
import { type LibvirtObject } from '../../../../contract/backups/site.ts';
import { type DiskPlace, devicePathSchema } from '../../../../contract/backups/volumes.ts';

/** Where the disks of a VM go. `default`: to the folder of the form, or else beside the VM's disks. */
export type Storage = 'default' | 'folder' | 'devices' | `pool:${string}`;

/** What to do with a restore point, as entered in the dialog. */
export interface RestoreForm {
  /** `esxi-in-place`, `esxi-new-vm`: the same on an ESXi host. */
  kind: Exclude<RestoreTarget['kind'], 'vmware'> | 'esxi-in-place' | 'esxi-new-vm';
  /** Targets of the selected disks. */
  disks: readonly string[];
  name: string;
  /** Empty for the folder of the VM's disks. Disk images need a folder. */
  folder: string;
  storage?: Storage;
  /** The path of a block device, by target. A disk without one goes where it would by default. */
  devices?: Readonly<Record<string, string>>;
  format: DiskFormat;
  start: RestoreStart;
  decrypt?: boolean | undefined;
  pastDamage?: true | undefined;
  basicHardware?: true | undefined;
  recreate?: readonly LibvirtObject[] | undefined;
  esxi?: { host: string; datastore: string };
}

export interface RestoreProblems {
  name?: string;
  folder?: string;
  /** By target. */
  devices?: Record<string, string>;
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

/** True if the folder is shown. It is not if all disks have other places. */
export function hasFolder(form: RestoreForm, vm: OfVm): boolean {
  const { storage = 'default', devices } = form;
  if (storage === 'folder') return true;
  const isForAll =
    storage.startsWith('pool:') ||
    (storage === 'devices' &&
      (vm.targets.length === 1 || vm.targets.every((target) => devices?.[target]?.trim())));
  return hasPlaceChoice(form, vm) && !isForAll;
}

/** The places of the disks that do not become files in a folder, and what is wrong with which device. */
function readPlaces(form: RestoreForm, vm: OfVm): { places?: DiskPlace[]; wrong?: Record<string, string> } {
  const { storage = 'default', devices = {} } = form;
  if (storage.startsWith('pool:')) return { places: [{ pool: storage.slice('pool:'.length) }] };
  if (storage !== 'devices') return {};
  const targets = hasDiskChoice(form, vm) ? form.disks : vm.targets;
  const named = targets.filter((target) => devices[target]?.trim());
  const read = (named.length === 0 ? targets.slice(0, 1) : named).map((disk) => ({
    disk,
    ...devicePathSchema.safeParse(devices[disk] ?? ''),
  }));
  const wrong = read.flatMap(({ disk, error }) =>
    error ? [[disk, error.issues[0]?.message ?? ''] as const] : [],
  );
  if (wrong.length > 0) return { wrong: Object.fromEntries(wrong) };
  return { places: read.map(({ disk, data = '' }) => ({ disk, device: data })) };
}

/**
 * The restore described by the fields, or what is wrong with which field. Ignores fields that are not shown.
 */
export function readRestore(
  form: RestoreForm,
  vm: OfVm,
): { value: RestoreTarget } | { problems: RestoreProblems } {
  const { kind, disks, name, folder, format, start, decrypt, basicHardware, recreate } = form;
  const isWanted =
    hasFolder(form, vm) &&
    (kind === 'images' || form.storage === 'folder' || vm.needsFolder === true || folder.trim() !== '');
  const { places, wrong } = readPlaces(form, vm);
  const path = isWanted ? folderSchema.safeParse(folder) : undefined;
  const isPart = hasDiskChoice(form, vm) && disks.length < vm.targets.length;
  const to = restoreTargetSchema.safeParse({
    kind,
    start,
    format,
    name,
    decrypt,
    ...(form.pastDamage && { pastDamage: true }),
    basicHardware,
    recreate,
    ...(isToEsxi(kind)
      ? { ...form.esxi, kind: 'vmware', name: kind === 'esxi-new-vm' ? name : undefined }
      : {}),
    // A wrong folder is reported below.
    ...(path === undefined ? {} : { folder: path.data ?? '/' }),
    ...(isPart ? { disks } : {}),
    ...(places === undefined ? {} : { places }),
  });
  const problems = {
    ...(path?.success === false ? { folder: path.error.issues[0]?.message ?? '' } : {}),
    ...(wrong === undefined ? {} : { devices: wrong }),
    ...(to.success ? {} : { name: to.error.issues[0]?.message ?? '' }),
  };
  return to.success && Object.keys(problems).length === 0 ? { value: to.data } : { problems };
}
