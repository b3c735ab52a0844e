import { dirname, join } from 'node:path';
import type { DiskFormat } from '../../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import type { Host } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { readdir } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import type { Progress } from '../../progress.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';
import type { DiskFile } from '../diskFiles.ts';
import { storedDomain } from './definition.ts';
import { withEncryption } from './planVm.ts';
import { attachedOf, contentOf } from './pointContent.ts';
import { onPoint } from './useRestored.ts';
import type { ContentHere } from './vmwareContent.ts';

/** What the plans of all restores to KVM share. */

export interface RestoreOptions {
  /** Targets of the disks to restore. Default: all. */
  disks?: readonly string[] | undefined;
  format: DiskFormat;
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
    notes: [...here.notes, ...notes],
  };
}

/** Folder of a disk now or, if the VM no longer has it, when it was backed up. */
export async function folderOf(source: Source, vm: VmRecord | undefined, target: string): Promise<string> {
  const present = vm?.spec.disks.find((disk) => disk.target === target)?.source;
  if (present?.kind === 'file') return dirname(present.path);
  const before = [
    ...disksIn(storedDomain((await contentOf(source.point)).xml)),
    ...(await attachedOf(source.point)),
  ].find((disk) => disk.target === target)?.source;
  const folder =
    before?.kind === 'volume'
      ? await source.images.forVms?.folderOfPool(before.pool)
      : before?.kind === 'file'
        ? dirname(before.path)
        : undefined;
  // The folder may have been deleted together with the VM.
  if (folder !== undefined && (await isThere(source.images.at(folder)))) return folder;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `The VM has no file for the disk ${target} now, so a folder for it has to be named.`,
    remedy: 'Choose a folder for them (vmcl: --into FOLDER).',
  });
}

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
