import { dirname, join } from 'node:path';
import type { DiskFormat } from '../../../../contract/backups/restoreTarget.ts';
import type { DiskPlace } from '../../../../contract/backups/volumes.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import type { Host } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { readdir } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import type { Progress } from '../../progress.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';
import type { DiskFile } from '../diskFiles.ts';
import { storedDomain } from './definition.ts';
import { planMedia } from './media.ts';
import { withEncryption } from './planVm.ts';
import { attachedOf, contentOf } from './pointContent.ts';
import { onPoint } from './useRestored.ts';
import type { ContentHere } from './vmwareContent.ts';
import { type Destination, poolOf } from './volumes/placeDisks.ts';

/** What the plans of all restores to KVM share. */

export interface RestoreOptions {
  /** Targets of the disks to restore. Default: all. */
  disks?: readonly string[] | undefined;
  /** The format of the disks that become files. */
  format: DiskFormat;
  /** The disks that go to block devices or storage pools. */
  places?: readonly DiskPlace[] | undefined;
  /**
   * Create disks that read from the restore point, so that the VM can start now. `Hypervisor.pull` copies the
   * data while it runs. Not possible when restoring disks alone.
   */
  instant?: boolean | undefined;
  /** Restore encrypted disks without encryption. */
  decrypt?: boolean | undefined;
  /** The way out if this host refuses the definition. */
  basicHardware?: boolean | undefined;
  onProgress: (progress: Progress) => void;
}

export interface Restored {
  disks: { target: string; path: string; format: DiskFormat }[];
  vm?: { uuid: string; name: string };
  /** What the admin would not expect of this restore, in sentences. */
  notes: string[];
}

export interface Plan<T extends Restored = Restored> {
  result: T;
  carryOut: () => Promise<void>;
}

/** The files as a VM gets them. `presentXml`: its definition now, if it has one. */
export async function forVm(
  host: Host,
  source: Source,
  wanted: readonly DiskFile[],
  { here, presentXml }: { here: ContentHere; presentXml?: string | undefined },
  { instant, decrypt }: RestoreOptions,
): Promise<{ files: readonly DiskFile[]; notes: string[] }> {
  const xmls = [here.content.xml, presentXml];
  const patched = wanted.map((file) => ({ ...file, patches: here.patches.get(file.disk.target) }));
  const { files, notes } = await withEncryption(source, patched, { xmls, decrypt });
  const readOnly = xmls
    .flatMap((xml) => (xml === undefined ? [] : disksIn(storedDomain(xml))))
    .flatMap((disk) => (disk.isReadOnly ? disk.target : []));
  return {
    files: await onPoint(host, source, files, { instant, readOnly }),
    notes: [...here.notes, ...notes, ...(instant === true ? copiedFirst(files) : [])],
  };
}

const copiedFirst = (files: readonly DiskFile[]): string[] =>
  files.flatMap(({ disk, device }) =>
    device === undefined
      ? []
      : `The VM starts only once ${disk.target} is copied: a block device cannot read from a restore point.`,
  );

/** Where a disk is now, and where it was when it was backed up. */
async function sourcesOf({ point }: Source, vm: VmRecord | undefined, target: string) {
  const then = [...disksIn(storedDomain((await contentOf(point)).xml)), ...(await attachedOf(point))];
  const [present, before] = [vm?.spec.disks ?? [], then].map(
    (disks) => disks.find((disk) => disk.target === target)?.source,
  );
  return { present, before };
}

/** Folder of a disk now or, if the VM no longer has it, when it was backed up. Undefined if it was no file. */
export async function folderOf(
  source: Source,
  vm: VmRecord | undefined,
  target: string,
): Promise<string | undefined> {
  const { present, before } = await sourcesOf(source, vm, target);
  if (present?.kind === 'file') return dirname(present.path);
  const folder =
    before?.kind === 'volume'
      ? await source.images.forVms?.folderOfPool(before.pool)
      : before?.kind === 'file'
        ? dirname(before.path)
        : undefined;
  // The folder may have been deleted together with the VM.
  return folder !== undefined && (await isThere(source.images.at(folder))) ? folder : undefined;
}

/** Where a disk goes unless the admin says: beside its file, or into the pool of its volume. */
export async function homeOf(
  host: Host,
  source: Source,
  vm: VmRecord | undefined,
  target: string,
): Promise<Destination> {
  const folder = await folderOf(source, vm, target);
  if (folder !== undefined) return { folder };
  const { present, before } = await sourcesOf(source, vm, target);
  const pool = (await poolOf(host, present)) ?? (await poolOf(host, before));
  if (pool !== undefined) return { pool };
  const now = present ?? before;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `The VM has no file for the disk ${target} now, so a place for it has to be named.`,
    cause:
      now?.kind === 'block' ? `${now.path} is a block device, and in no active storage pool.` : undefined,
    remedy: `Choose a folder, a storage pool or an unused block device (vmcl: --into FOLDER, --pool POOL or --device ${target}=DEVICE).`,
  });
}

/** The media that a VM gets as new files in `folder`. */
export const mediaFor = (
  source: Source,
  { name, folder, ...vm }: { name: string; folder: string; xml: string; isNewVm: boolean },
): ReturnType<typeof planMedia> =>
  planMedia(source, {
    ...vm,
    freePath: (medium, ending) => freePath(source, folder, `${name}-${medium}`, ending),
  });

/** The folder for what a restore writes beside the disks. A VM on block devices may have none of its own. */
export const sideFolder = (files: readonly DiskFile[], into: string | undefined): string => {
  const file = files.find(({ device }) => device === undefined);
  return file === undefined ? (into ?? libvirtPaths.images) : dirname(file.path);
};

const isThere = (folder: string): Promise<boolean> =>
  readdir(folder).then(
    () => true,
    () => false,
  );

export function wantedDisks({ point }: Source, { disks: wanted }: RestoreOptions): ManifestDisk[] {
  const { disks } = point.manifest;
  const missing = wanted?.find((target) => !disks.some((disk) => disk.target === target));
  if (missing === undefined) return disks.filter(({ target }) => wanted?.includes(target) ?? true);
  throw new MinimeError({
    kind: 'not-found',
    message: `The restore point ${point.manifest.name} has no disk ${missing}.`,
    remedy: `It has ${disks.map(({ target }) => target).join(', ')}.`,
  });
}

/** `folder/NAME.ENDING`, with a number if that file exists. */
export async function freePath(
  { images }: Source,
  folder: string,
  name: string,
  ending: string,
): Promise<string> {
  const present = new Set(await namesIn(images.at(folder)));
  for (let number = 1; ; number++) {
    const file = `${name}${number === 1 ? '' : `-${number}`}.${ending}`;
    if (!present.has(file)) return join(folder, file);
  }
}

export const describe = ({ disk, path, format }: DiskFile): Restored['disks'][number] => ({
  target: disk.target,
  path,
  format,
});
