import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { inClearText, leftOutText } from '../../../../contract/backups/leftOut.ts';
import { type OfferedObject } from '../../../../contract/backups/site.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { mustAcceptVms } from '../../../copies/gate.ts';
import { clusterHosts, type Host } from '../../../host.ts';
import { mustBeMounted } from '../../../replicas/mountPoints.ts';
import { readdir } from '../../../util/files.ts';
import { mediaAmong } from '../../sources/libvirt/media/keptMedia.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { keepForRestore } from '../../targets/repository/prune.ts';
import { fileExists, isResumable, noFolder, restoreConflict } from '../diskFiles.ts';
import { notPastDamage, pastDamageNote } from '../gaps.ts';
import { tidyUnfinished } from '../unfinishedImages.ts';
import { restoredDefinition } from './planVm.ts';
import { type Recreate, recreateObjects } from './recreate.ts';
import { mustBeAccepted } from './refusal.ts';
import type { Replacement, ReplacementOptions } from './replace/replacement.ts';
import { planReplacement } from './replace.ts';
import {
  describe,
  folderOf,
  forVm,
  freePath,
  homeOf,
  mediaFor,
  type Plan,
  type Restored,
  type RestoreOptions,
  sideFolder,
  wantedDisks,
} from './restorePlan.ts';
import { useRestored } from './useRestored.ts';
import { contentHere } from './vmwareContent.ts';
import { type Destination, type Placed, type Placing, placeDisks } from './volumes/placeDisks.ts';
import { DiskWriting } from './volumes/writeDisks.ts';

/** What a point is restored to. `folder`: where its disks go. */
export type RestoreTo =
  | { kind: 'images'; folder?: string | undefined }
  | { kind: 'new-vm'; folder?: string | undefined; name: string }
  | { kind: 'in-place'; folder?: string | undefined };

/** Every restore, from the console or the command line. `preview`: only says what it would do. */
export async function restore(
  host: Host,
  source: Source,
  to: RestoreTo,
  { preview = false, recreate, ...options }: ReplacementOptions & { recreate?: Recreate | undefined },
): Promise<Restored & Partial<Replacement> & { lacking?: OfferedObject[] }> {
  if (source.pastDamage !== undefined && (options.instant === true || options.start === true))
    throw notPastDamage('start the VM', 'Restore it without a start, and read first what its disks lack.');
  if (to.kind === 'new-vm' && options.start === true) await mustAcceptVms(host, to.name);
  if (!preview) await keepForRestore(source.point, host.clock.now());
  const isWholeVm = to.kind === 'new-vm' || (to.kind === 'in-place' && options.disks === undefined);
  // First, since the disks may go to the folder of a pool.
  const { notes = [], lacking = [] } = isWholeVm ? await recreateObjects(source, { recreate, preview }) : {};
  if (preview && to.folder !== undefined) await mustBeThere(source, to.folder, lacking);
  const { result, carryOut } = await (to.kind === 'images'
    ? planImages(host, source, to.folder, options)
    : to.kind === 'new-vm'
      ? planNewVm(host, source, { into: to.folder, name: to.name }, options)
      : planReplacement(host, source, to.folder, { ...options, preview }));
  // The disk that is mounted later would hide those of the VM. In a preview, a pool may yet bring it.
  if (to.kind !== 'images' && !(preview && lacking.some(({ kind }) => kind === 'pool')))
    for (const { path } of result.disks) await mustBeMounted(host, path);
  const paths = result.disks.map(({ path }) => source.images.at(path));
  notes.push(...(await tidyUnfinished(paths, { continues: isResumable(source), preview })));
  if (preview && source.pastDamage !== undefined) notes.push(pastDamageNote);
  if (!preview) await carryOut();
  return {
    ...result,
    notes: [...notes, ...result.notes],
    ...(preview && lacking.length > 0 ? { lacking } : {}),
  };
}

/** Unless a pool may bring the folder, which a preview neither creates nor mounts. */
async function mustBeThere(
  { images }: Source,
  folder: string,
  lacking: readonly OfferedObject[],
): Promise<void> {
  const mayCome = lacking.some(
    ({ kind, isProposed, summary }) =>
      kind === 'pool' && (!isProposed || summary.includes(join(folder, '.'))),
  );
  if (!mayCome) await readdir(images.at(folder)).catch(noFolder(folder));
}

/** Restores disks of a point without a VM. It overwrites nothing in a folder. */
export async function planImages(
  host: Host,
  source: Source,
  into: string | undefined,
  options: RestoreOptions,
): Promise<Plan> {
  const { vm, leftOut = [] } = source.point.manifest;
  const byDefault: Placing['byDefault'] = async ({ target }) => {
    if (into === undefined) throw noPlace(target);
    return { folder: into };
  };
  const { files, notes: placed } = await newDisks(host, source, { name: vm.name, byDefault }, options);
  const media = mediaAmong(source.point.manifest.files);
  const encrypted = files.flatMap(({ disk }) => (disk.encrypted === true ? disk.target : []));
  const notes = [
    ...placed,
    ...leftOut.map(leftOutText),
    ...(media.length === 0 ? [] : [`Its media (${media.join(', ')}) come back only with a VM.`]),
    ...(encrypted.length === 0 ? [] : [`${inClearText(encrypted)} So do these images.`]),
  ];
  return {
    result: { disks: files.map(describe), notes },
    carryOut: () => new DiskWriting(host, source, files).write(options.onProgress),
  };
}

/**
 * Creates a new VM from a point, beside the original, with its own name, UUID and MAC addresses. `into`:
 * default is the folder of the original's disks.
 */
export async function planNewVm(
  host: Host,
  source: Source,
  { into, name, uuid = randomUUID() }: { into?: string | undefined; name: string; uuid?: string },
  options: RestoreOptions,
): Promise<Plan<Restored & Required<Pick<Restored, 'vm'>>>> {
  if ((await host.hypervisor.vms()).some((vm) => vm.name === name))
    throw restoreConflict(`There is a VM ${name} already.`);
  const byDefault: Placing['byDefault'] = async ({ target }) =>
    into === undefined ? await besideOriginal(host, source, target) : { folder: into };
  const placed = await newDisks(host, source, { name, byDefault }, options);
  const here = await contentHere(host, source, options);
  const { content } = here;
  const { files, notes } = await forVm(host, source, placed.files, { here }, options);
  const vm = { uuid, name };
  const nvramPath = await freePath(source, libvirtPaths.nvram, `${name}_VARS`, 'fd');
  const folder = sideFolder(files, into);
  const { media, notes: ofMedia } = await mediaFor(source, { name, folder, xml: content.xml, isNewVm: true });
  const { xml, notes: more } = await restoredDefinition(
    source,
    { xml: content.xml, presentXml: undefined },
    { copy: vm, files, media, nvramPath },
  );
  await mustBeAccepted(host, source.images, { name, xml }, options);
  // It has no device or disk of the original that these would identify.
  const restored = { ...content, xml, devices: undefined };
  const carryOut = async (): Promise<void> => {
    const disks = {
      files,
      media,
      vm: { ...vm, cluster: await clusterHosts(host) },
      xml,
      onProgress: options.onProgress,
    };
    await useRestored(host, source, disks, (define) => define(restored));
  };
  return {
    result: { disks: files.map(describe), vm, notes: [...placed.notes, ...more, ...ofMedia, ...notes] },
    carryOut,
  };
}

/** `name`: of the VM that they are for. */
function newDisks(
  host: Host,
  source: Source,
  { name, byDefault }: Pick<Placing, 'name' | 'byDefault'>,
  options: RestoreOptions,
): Promise<Placed> {
  const { format, places } = options;
  const inFolder: Placing['inFolder'] = async (disk, folder) => {
    const file = `${name}-${disk.target}.${format}`;
    const present = await readdir(source.images.at(folder)).catch(noFolder(folder));
    if (present.includes(file)) throw fileExists(join(folder, file));
    return { disk, format, path: join(folder, file) };
  };
  return placeDisks(host, { name, disks: wantedDisks(source, options), places, byDefault, inFolder });
}

/** All disks of a new VM go beside the first of the original. If that is no file, each goes beside its own. */
async function besideOriginal(host: Host, source: Source, target: string): Promise<Destination> {
  const { vm, disks } = source.point.manifest;
  const present = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  const folder = await folderOf(source, present, disks[0]?.target ?? '');
  return folder === undefined ? await homeOf(host, source, present, target) : { folder };
}

const noPlace = (target: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `No place is named for the disk ${target}.`,
    remedy: 'Name a folder, a pool or a device for it, or restore only the other disks (vmcl: --disk).',
  });
