import { randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { DiskFormat } from '../../../../contract/backups/backupWork.ts';
import { inClearText, leftOutText } from '../../../../contract/backups/leftOut.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { clusterHosts, type Host } from '../../../host.ts';
import { disksIn, pathOf } from '../../../linux/libvirt/definitions/disk.ts';
import { libvirtPaths } from '../../../linux/libvirt/paths.ts';
import type { VmContent, VmRecord } from '../../../ports/hypervisor.ts';
import { readdir } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { mustHaveLeftVmware } from '../../../vmware/hosts/mustBeLost.ts';
import type { Progress } from '../../progress.ts';
import { mustBeOff } from '../../sources/mustBeOff.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';
import { keepForRestore } from '../../targets/repository/prune.ts';
import { type DiskFile, fileExists, noFolder, restoreConflict, restoreFiles } from '../diskFiles.ts';
import { storedDomain } from './definition.ts';
import { keepFormer } from './keepFormer.ts';
import { missingOf, restoredDefinition, withEncryption } from './planVm.ts';
import { attachedOf, contentOf } from './pointContent.ts';
import { onPoint, useRestored } from './useRestored.ts';
import { type ContentHere, contentHere, isOfVmware } from './vmwareContent.ts';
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
  /** Restore encrypted disks without encryption. */
  decrypt?: boolean | undefined;
  onProgress: (progress: Progress) => void;
}

export interface Restored {
  disks: { target: string; path: string; format: DiskFormat }[];
  vm?: { uuid: string; name: string };
  /** What the admin would not expect of this restore, in sentences. */
  notes: string[];
}

interface Plan<T extends Restored = Restored> {
  result: T;
  carryOut: () => Promise<void>;
}

/** What a point is restored to. `folder`: where its disks go. */
export type RestoreTo =
  | { kind: 'images'; folder: string }
  | { kind: 'new-vm'; folder?: string | undefined; name: string }
  | { kind: 'in-place'; folder?: string | undefined };

/** Every restore, from the console or the command line. `preview`: only says what it would do. */
export async function restore(
  host: Host,
  source: Source,
  to: RestoreTo,
  { preview = false, ...options }: ReplacementOptions & { preview?: boolean | undefined },
): Promise<Restored & Partial<Replacement>> {
  const mayBeThere = to.kind === 'in-place' && isOfVmware(source.point);
  const warnings = mayBeThere ? await mustHaveLeftVmware(host, source.point.manifest.vm, preview) : [];
  if (!preview) await keepForRestore(source.point, host.clock.now());
  const { result, carryOut } = await (to.kind === 'images'
    ? planImages(source, to.folder, options)
    : to.kind === 'new-vm'
      ? planNewVm(host, source, { into: to.folder, name: to.name }, options)
      : planReplacement(host, source, to.folder, options));
  if (!preview) await carryOut();
  return { ...result, notes: [...warnings, ...result.notes] };
}

/** Restores disks of a point to a folder, and overwrites nothing there. */
export async function planImages(source: Source, into: string, options: RestoreOptions): Promise<Plan> {
  const { vm, leftOut = [] } = source.point.manifest;
  const files = await newFiles(source, into, options, vm.name);
  const encrypted = files.flatMap(({ disk }) => (disk.encrypted === true ? disk.target : []));
  const notes = [
    ...leftOut.map(leftOutText),
    ...(encrypted.length === 0 ? [] : [`${inClearText(encrypted)} So do these images.`]),
  ];
  return {
    result: { disks: files.map(describe), notes },
    carryOut: () => restoreFiles(source, files, options.onProgress),
  };
}

/** The files as a VM gets them. `presentXml`: its definition now, if it has one. */
async function forVm(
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

/**
 * Creates a new VM from a point, beside the original, with its own name, UUID and MAC addresses. `into`:
 * default is the folder of the original's disks.
 */
export async function planNewVm(
  host: Host,
  source: Source,
  { into: wanted, name }: { into?: string | undefined; name: string },
  options: RestoreOptions,
): Promise<Plan<Restored & Required<Pick<Restored, 'vm'>>>> {
  if ((await host.hypervisor.vms()).some((vm) => vm.name === name))
    throw restoreConflict(`There is a VM ${name} already.`);
  const into = wanted ?? (await folderOfFirst(host, source));
  const here = await contentHere(host, source);
  const { content } = here;
  const { files, notes } = await forVm(
    host,
    source,
    await newFiles(source, into, options, name),
    { here },
    options,
  );
  const vm = { uuid: randomUUID(), name };
  const nvramPath = await freePath(source, libvirtPaths.nvram, `${name}_VARS`, 'fd');
  const { xml, notes: more } = await restoredDefinition(
    source,
    { xml: content.xml, presentXml: undefined },
    { copy: vm, files, nvramPath },
  );
  // It has no device or disk of the original that these would identify.
  const restored = { ...content, xml, devices: undefined };
  const carryOut = async (): Promise<void> => {
    const disks = {
      files,
      vm: { ...vm, cluster: await clusterHosts(host) },
      xml,
      onProgress: options.onProgress,
    };
    await useRestored(host, source, disks, () =>
      host.hypervisor.define(vm.uuid, restored, { isRestore: true }),
    );
  };
  return { result: { disks: files.map(describe), vm, notes: [...more, ...notes] }, carryOut };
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
): Promise<Plan<Replacement>> {
  const { vm } = source.point.manifest;
  const { turnOff = false } = options;
  await mustBeOff(host, vm, { mayRunHere: turnOff });
  const all = await host.hypervisor.vms();
  const present = all.find(({ uuid }) => uuid === vm.uuid);
  const partly = options.disks !== undefined;
  const isArriving = present === undefined && isOfVmware(source.point);
  if (isArriving && all.some(({ name }) => name === vm.name)) throw nameInUse(vm.name);
  if (partly && present === undefined) throw gone(vm.name);
  const wanted: DiskFile[] = [];
  for (const disk of wantedDisks(source, options)) {
    const folder = into ?? (await folderOf(source, present, disk.target));
    const { format } = options;
    wanted.push({ disk, format, path: await freePath(source, folder, `${vm.name}-${disk.target}`, format) });
  }
  const presentContent = async (): Promise<VmContent | undefined> =>
    present && (await host.hypervisor.content(vm.uuid));
  const here = await contentHere(host, source);
  const stored = here.content;
  const { files, notes } = await forVm(
    host,
    source,
    wanted,
    { here, presentXml: (await presentContent())?.xml },
    options,
  );
  const oldNvram = present?.spec.nvramPath;
  const nvramFolder = oldNvram === undefined ? libvirtPaths.nvram : dirname(oldNvram);
  const nvramPath =
    (partly ? oldNvram : undefined) ?? (await freePath(source, nvramFolder, `${vm.name}_VARS`, 'fd'));
  // What is not rolled back may change during hours of copying: its other disks may get new files.
  const restored = async (): Promise<VmContent & { notes: string[] }> => {
    const now = await presentContent();
    const content = (partly ? now : undefined) ?? stored;
    return {
      ...content,
      ...(await restoredDefinition(source, { xml: content.xml, presentXml: now?.xml }, { files, nvramPath })),
    };
  };
  const planned = await restored();
  const former =
    partly || present === undefined
      ? undefined
      : await freePath(source, dirname(files[0]?.path ?? ''), `${vm.name}-before`, 'vm');
  const kept =
    former === undefined
      ? []
      : [
          `Its present definition, with any UEFI variables, TPM state and list of snapshots, is kept in ${former}.`,
        ];
  const result: Replacement = {
    disks: files.map(describe),
    vm,
    replaced: await replacedFiles(source, present, { xml: planned.xml, files }),
    notes: [...planned.notes, ...notes, ...kept, ...(isArriving ? [sameAddresses] : [])],
  };
  const carryOut = async (): Promise<void> => {
    // Before hours of copying.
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
      const define = async (): Promise<void> => {
        if (former !== undefined)
          await keepFormer(source.images, former, await host.hypervisor.content(vm.uuid));
        const { notes: _, ...content } = await restored();
        await host.hypervisor.define(vm.uuid, content, { isRestore: true });
      };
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

/** Files of the disks that the VM has now and will no longer have. A lost one is not left behind. */
async function replacedFiles(
  { images }: Source,
  present: VmRecord | undefined,
  { xml, files }: { xml: string; files: readonly DiskFile[] },
): Promise<string[]> {
  const isRestored = (target: string): boolean => files.some(({ disk }) => disk.target === target);
  const staying = disksIn(xml).flatMap(({ target }) => (isRestored(target) ? [] : target));
  const replaced = (present?.spec.disks ?? []).filter(
    ({ device, target }) => ['disk', 'lun'].includes(device) && !staying.includes(target),
  );
  const paths = replaced.flatMap(({ source }) => pathOf(source) ?? []);
  const missing = await missingOf(images, paths);
  return paths.filter((path) => !missing.has(path));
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

const describe = ({ disk, path, format }: DiskFile): Restored['disks'][number] => ({
  target: disk.target,
  path,
  format,
});

const gone = (name: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no VM ${name} on this host any more, of which single disks could be set back.`,
    remedy: 'Restore the whole VM, or put the disks into a folder with --into alone.',
  });

const sameAddresses = 'It keeps the MAC addresses that it has on VMware, so only one of the two may run.';

const nameInUse = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `This host has another VM that is called ${name}.`,
    remedy: 'Nothing was changed. Rename that one, or choose another host.',
  });
