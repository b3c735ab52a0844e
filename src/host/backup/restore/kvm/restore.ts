import { randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { DiskFormat } from '../../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { clusterHosts, type Host } from '../../../host.ts';
import { libvirtPaths } from '../../../linux/libvirt/paths.ts';
import type { VmContent, VmRecord } from '../../../ports/hypervisor.ts';
import { readdir, stat } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import type { Progress } from '../../progress.ts';
import { disksOf } from '../../sources/libvirt/jobXml.ts';
import { mustBeOff } from '../../sources/mustBeOff.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';
import { keepForRestore } from '../../targets/repository/prune.ts';
import { explainError } from '../../targets/repository/trouble.ts';
import { type DiskFile, fileExists, restoreConflict, restoreFiles } from '../diskFiles.ts';
import { changeDefinition } from './definition.ts';
import { contentOf } from './pointContent.ts';
import { onPoint, useRestored } from './useRestored.ts';
import { mustStartAgain, notStarted, whileOff } from './whileOff.ts';

export interface RestoreOptions {
  /** Targets of the disks to restore. Default: all. */
  disks?: readonly string[] | undefined;
  format: DiskFormat;
  /**
   * Create disks that read from the restore point, so that the VM can start now. `Hypervisor.pull` copies the
   * data while it runs. Not possible when restoring disks alone.
   */
  instant?: boolean | undefined;
  onProgress: (progress: Progress) => void;
}

/** An admin may have put a link in its place, which is followed here. */
const nvramFolder = `${libvirtPaths.nvram}/.`;

export interface Restored {
  disks: { target: string; path: string; format: DiskFormat }[];
  vm?: { uuid: string; name: string };
}

/** What a point is restored to. `folder`: where its disks go. */
export type RestoreTo =
  | { kind: 'images'; folder: string }
  | { kind: 'new-vm'; folder?: string | undefined; name: string }
  | { kind: 'in-place'; folder?: string | undefined };

/** Every restore, from the console or the command line. `preview`: a roll-back only says what it would do. */
export async function restore(
  host: Host,
  source: Source,
  to: RestoreTo,
  { preview = false, ...options }: ReplacementOptions & { preview?: boolean },
): Promise<Restored & Partial<Replacement>> {
  if (!preview) await keepForRestore(source.point, host.clock.now());
  if (to.kind === 'images') return await restoreDisks(source, to.folder, options);
  if (to.kind === 'new-vm')
    return await restoreAsNew(host, source, { into: to.folder, name: to.name }, options);
  const { result, carryOut } = await planReplacement(host, source, to.folder, options);
  if (!preview) await carryOut();
  return result;
}

/** Restores disks of a point to a folder, and overwrites nothing there. */
export async function restoreDisks(source: Source, into: string, options: RestoreOptions): Promise<Restored> {
  const files = await newFiles(source, into, options, source.point.manifest.vm.name);
  await restoreFiles(source, files, options.onProgress);
  return { disks: files.map(describe) };
}

/**
 * Creates a new VM from a point, beside the original, with its own name, UUID and MAC addresses. `into`:
 * default is the folder of the original's disks.
 */
export async function restoreAsNew(
  host: Host,
  source: Source,
  { into: wanted, name }: { into?: string | undefined; name: string },
  options: RestoreOptions,
): Promise<Restored & Required<Pick<Restored, 'vm'>>> {
  if ((await host.hypervisor.vms()).some((vm) => vm.name === name))
    throw restoreConflict(`There is a VM ${name} already.`);
  const into = wanted ?? (await folderOfFirst(host, source));
  const files = await onPoint(host, source, await newFiles(source, into, options, name), options.instant);
  const content = await contentOf(source.point);
  const uuid = randomUUID();
  const nvramPath = await freePath(source, nvramFolder, `${name}_VARS`, 'fd');
  const xml = changeDefinition(content.xml, {
    copy: { uuid, name },
    disks: byTarget(files),
    nvramPath,
    isPatient: true,
  });
  const vm = { uuid, name };
  const user = { ...vm, cluster: await clusterHosts(host) };
  const disks = { files, vm: user, xml, onProgress: options.onProgress };
  const restored = { ...content, xml };
  // Before hours of copying.
  await host.hypervisor.checkDevices(uuid, restored, { isRestore: true });
  await useRestored(host, source, disks, () => host.hypervisor.define(uuid, restored, { isRestore: true }));
  return { disks: files.map(describe), vm };
}

export interface Replacement extends Restored {
  /** Disk files that the VM used until now. They are left unchanged. */
  replaced: string[];
}

export interface ReplacementOptions extends RestoreOptions {
  /**
   * If the VM runs on this host, shut it down once the disks are ready, and start it with them. Without this
   * option the VM must be off.
   */
  turnOff?: boolean;
}

/**
 * Rolls a VM back to a point, or brings it back on this host if it was deleted. The disks are restored to new
 * files, and only when all are complete is the VM defined with them, in one step. So if cut short, the VM has
 * either all its present disks or all the restored ones. With `options.disks` only these disks are rolled
 * back, and the rest of the VM stays as it is. `into`: default is the present folder of each disk.
 */
export async function planReplacement(
  host: Host,
  source: Source,
  into: string | undefined,
  options: ReplacementOptions,
): Promise<{ result: Replacement; carryOut: () => Promise<void> }> {
  const { vm } = source.point.manifest;
  const { turnOff = false } = options;
  await mustBeOff(host, vm, { mayRunHere: turnOff });
  const present = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  const wanted: DiskFile[] = [];
  for (const disk of wantedDisks(source, options)) {
    const folder = into ?? (await folderOf(source, present, disk.target));
    const { format } = options;
    const path = await freePath(source, folder, `${vm.name}-${disk.target}`, format);
    wanted.push({ disk, format, path });
  }
  const files = await onPoint(host, source, wanted, options.instant);
  const partly = options.disks !== undefined;
  if (partly && present === undefined) throw gone(vm.name);
  const oldNvram = present?.spec.nvramPath;
  const nvramPath =
    partly && oldNvram !== undefined
      ? oldNvram
      : await freePath(
          source,
          oldNvram === undefined ? nvramFolder : `${dirname(oldNvram)}/.`,
          `${vm.name}_VARS`,
          'fd',
        );
  const result: Replacement = {
    disks: files.map(describe),
    vm,
    replaced: await existingPaths(source, replacedFiles(present, partly ? files : undefined)),
  };
  const carryOut = async (): Promise<void> => {
    const whole = partly ? undefined : await contentOf(source.point);
    // What is not rolled back may change during hours of copying: its other disks may get new files.
    const restored = async (): Promise<VmContent> => {
      const content = whole ?? (await host.hypervisor.content(vm.uuid));
      const xml = changeDefinition(content.xml, { disks: byTarget(files), nvramPath, isPatient: true });
      return { ...content, xml };
    };
    // Before hours of copying.
    const planned = await restored();
    await host.hypervisor.checkDevices(vm.uuid, planned, { isRestore: true });
    const made = files.map(({ path }) => path);
    const mustStart = async ({ xml }: VmContent): Promise<void> =>
      turnOff ? await mustStartAgain(host, source.images, { ...vm, xml, made }) : undefined;
    await mustStart(planned);
    let start = async (): Promise<void> => undefined;
    const user = { ...vm, cluster: await clusterHosts(host) };
    const disks = { files, vm: user, xml: planned.xml, onProgress: options.onProgress };
    await useRestored(host, source, disks, async () => {
      // Checked again, since restoring the disks took a while.
      await mustBeOff(host, vm, { mayRunHere: turnOff });
      await mustStart(await restored());
      const define = async (): Promise<void> =>
        await host.hypervisor.define(vm.uuid, await restored(), { isRestore: true });
      if (turnOff) start = await whileOff(host, vm, define);
      else await define();
    });
    // From here on the restored disks are those of the VM, so they stay even if it does not start.
    try {
      await start();
    } catch (error) {
      throw notStarted(vm.name, result.replaced, error);
    } finally {
      if (present?.autostart === true) await host.hypervisor.setAutostart(vm.uuid, true);
    }
  };
  return { result, carryOut };
}

/** Only the existing files, since a lost disk is not left behind. */
async function existingPaths({ images }: Source, paths: readonly string[]): Promise<string[]> {
  const there: string[] = [];
  for (const path of paths) {
    const isThere = await stat(images.at(path)).then(
      () => true,
      () => false,
    );
    if (isThere) there.push(path);
  }
  return there;
}

/**
 * Files of the disks that the VM has now and will no longer have. With `files`, only these disks are
 * replaced.
 */
function replacedFiles(present: VmRecord | undefined, files: readonly DiskFile[] | undefined): string[] {
  const disks = (present?.spec.disks ?? []).filter(({ device }) => device === 'disk');
  const replaced = disks.filter(({ target }) => files?.some(({ disk }) => disk.target === target) ?? true);
  return replaced.flatMap(({ source }) =>
    source?.kind === 'file' || source?.kind === 'block' ? [source.path] : [],
  );
}

async function folderOfFirst(host: Host, source: Source): Promise<string> {
  const { vm, disks } = source.point.manifest;
  const present = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  return await folderOf(source, present, disks[0]?.target ?? '');
}

/** Folder of a disk now or, if the VM no longer has it, when it was backed up. */
async function folderOf(source: Source, vm: VmRecord | undefined, target: string): Promise<string> {
  const present = vm?.spec.disks.find((disk) => disk.target === target)?.source;
  if (present?.kind === 'file') return dirname(present.path);
  const before = disksOf((await contentOf(source.point)).xml).find((disk) => disk.target === target);
  // The folder may have been deleted together with the VM.
  if (before !== undefined && before.path !== '' && (await isThere(source.images.at(dirname(before.path)))))
    return dirname(before.path);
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

async function newFiles(
  source: Source,
  into: string,
  options: RestoreOptions,
  name: string,
): Promise<DiskFile[]> {
  const { format } = options;
  const present = new Set(await readdir(source.images.at(into)).catch(noFolder(into)));
  return wantedDisks(source, options).map((disk) => {
    const file = `${name}-${disk.target}.${format}`;
    if (present.has(file)) throw fileExists(join(into, file));
    return { disk, format, path: join(into, file) };
  });
}

function wantedDisks({ point }: Source, { disks: wanted }: RestoreOptions): ManifestDisk[] {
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
async function freePath({ images }: Source, folder: string, name: string, ending: string): Promise<string> {
  const present = new Set(await namesIn(images.at(folder)));
  for (let number = 1; ; number++) {
    const file = `${name}${number === 1 ? '' : `-${number}`}.${ending}`;
    if (!present.has(file)) return join(folder, file);
  }
}

const byTarget = (files: readonly DiskFile[]): Map<string, DiskFile> =>
  new Map(files.map((file) => [file.disk.target, file]));

const describe = ({ disk, path, format }: DiskFile): Restored['disks'][number] => ({
  target: disk.target,
  path,
  format,
});

const noFolder = (folder: string) => (error: NodeJS.ErrnoException) => {
  const message = {
    ENOENT: `There is no folder ${folder}.`,
    ENOTDIR: `${folder} is not a folder.`,
    ELOOP: `${folder} is a link, which is not followed.`,
  }[error.code ?? ''];
  if (message === undefined) throw explainError(error, folder);
  throw new MinimeError({ kind: 'not-found', message, remedy: 'Create it, or choose another one.' });
};

const gone = (name: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no VM ${name} on this host any more, of which single disks could be set back.`,
    remedy: 'Restore the whole VM, or put the disks into a folder with --into alone.',
  });
