import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { inClearText, leftOutText } from '../../../../contract/backups/leftOut.ts';
import { type OfferedObject } from '../../../../contract/backups/site.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { mustAcceptVms } from '../../../copies/gate.ts';
import { clusterHosts, type Host } from '../../../host.ts';
import { mustBeMounted } from '../../../replicas/mountPoints.ts';
import { readdir } from '../../../util/files.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { keepForRestore } from '../../targets/repository/prune.ts';
import { type DiskFile, fileExists, noFolder, restoreConflict, restoreFiles } from '../diskFiles.ts';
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
  type Plan,
  type Restored,
  type RestoreOptions,
  wantedDisks,
} from './restorePlan.ts';
import { useRestored } from './useRestored.ts';
import { contentHere } from './vmwareContent.ts';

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
  { preview = false, recreate, ...options }: ReplacementOptions & { recreate?: Recreate | undefined },
): Promise<Restored & Partial<Replacement> & { lacking?: OfferedObject[] }> {
  if (to.kind === 'new-vm' && options.start === true) await mustAcceptVms(host, to.name);
  if (!preview) await keepForRestore(source.point, host.clock.now());
  const isWholeVm = to.kind === 'new-vm' || (to.kind === 'in-place' && options.disks === undefined);
  // First, since the disks may go to the folder of a pool.
  const { notes = [], lacking = [] } = isWholeVm ? await recreateObjects(source, { recreate, preview }) : {};
  if (preview && to.folder !== undefined) await mustBeThere(source, to.folder, lacking);
  const { result, carryOut } = await (to.kind === 'images'
    ? planImages(source, to.folder, options)
    : to.kind === 'new-vm'
      ? planNewVm(host, source, { into: to.folder, name: to.name }, options)
      : planReplacement(host, source, to.folder, { ...options, preview }));
  // The disk that is mounted later would hide those of the VM. In a preview, a pool may yet bring it.
  if (to.kind !== 'images' && !(preview && lacking.some(({ kind }) => kind === 'pool')))
    for (const { path } of result.disks) await mustBeMounted(host, path);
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

/**
 * Creates a new VM from a point, beside the original, with its own name, UUID and MAC addresses. `into`:
 * default is the folder of the original's disks.
 */
export async function planNewVm(
  host: Host,
  source: Source,
  { into: wanted, name, uuid = randomUUID() }: { into?: string | undefined; name: string; uuid?: string },
  options: RestoreOptions,
): Promise<Plan<Restored & Required<Pick<Restored, 'vm'>>>> {
  if ((await host.hypervisor.vms()).some((vm) => vm.name === name))
    throw restoreConflict(`There is a VM ${name} already.`);
  const into = wanted ?? (await folderOfFirst(host, source));
  const here = await contentHere(host, source, options);
  const { content } = here;
  const { files, notes } = await forVm(
    host,
    source,
    await newFiles(source, into, options, name),
    { here },
    options,
  );
  const vm = { uuid, name };
  const nvramPath = await freePath(source, libvirtPaths.nvram, `${name}_VARS`, 'fd');
  const { xml, notes: more } = await restoredDefinition(
    source,
    { xml: content.xml, presentXml: undefined },
    { copy: vm, files, nvramPath },
  );
  await mustBeAccepted(host, source.images, { name, xml }, options);
  // It has no device or disk of the original that these would identify.
  const restored = { ...content, xml, devices: undefined };
  const carryOut = async (): Promise<void> => {
    const disks = {
      files,
      vm: { ...vm, cluster: await clusterHosts(host) },
      xml,
      onProgress: options.onProgress,
    };
    await useRestored(host, source, disks, (define) => define(restored));
  };
  return { result: { disks: files.map(describe), vm, notes: [...more, ...notes] }, carryOut };
}

async function folderOfFirst(host: Host, source: Source): Promise<string> {
  const { vm, disks } = source.point.manifest;
  const present = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid);
  return await folderOf(source, present, disks[0]?.target ?? '');
}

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
