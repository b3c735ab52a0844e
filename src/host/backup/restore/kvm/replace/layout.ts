import { dirname } from 'node:path';
import { disksIn, pathOf } from '../../../../adapters/linux/libvirt/definitions/disk.ts';
import { libvirtPaths } from '../../../../adapters/linux/libvirt/paths.ts';
import type { Host } from '../../../../host.ts';
import type { VmContent, VmRecord } from '../../../../ports/hypervisor.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { type DiskFile, mustHaveRoom } from '../../diskFiles.ts';
import type { MediumFile } from '../media.ts';
import { missingOf, restoredDefinition } from '../planVm.ts';
import { forVm, freePath, homeOf, mediaFor, sideFolder, wantedDisks } from '../restorePlan.ts';
import { contentHere } from '../vmwareContent.ts';
import { type Placed, placeDisks } from '../volumes/placeDisks.ts';
import type { Situation } from './check.ts';
import type { ReplacementOptions } from './replacement.ts';

/** The definition of the restored VM. `notes` says what the admin would not expect of it. */
type NotedContent = VmContent & { notes: string[] };

/** The files and the definition that a replacement gives the VM. */
export interface Layout {
  files: readonly DiskFile[];
  media: readonly MediumFile[];
  /** For what is written beside the disks. */
  folder: string;
  /** What the admin would not expect of the files and the hardware, in sentences. */
  notes: string[];
  /** The definition as it was calculated before any disk was restored. */
  planned: NotedContent;
  /**
   * Calculates the definition again. What is not rolled back may change during hours of copying: the VM's
   * other disks may get new files.
   */
  definitionNow: () => Promise<NotedContent>;
}

/** Chooses the new files of the VM, and calculates its definition with them. It creates no file. */
export async function layOut(
  host: Host,
  source: Source,
  situation: Situation,
  into: string | undefined,
  options: ReplacementOptions,
): Promise<Layout> {
  const { vm, present, partly, cause } = situation;
  const { files: wanted, notes: placed } = await newDisks(host, source, situation, into, options);
  if (cause !== 'restore' && options.preview === true)
    await mustHaveRoom(
      source,
      wanted.map((file) => ({ ...file, path: source.images.at(file.path) })),
    );
  const presentContent = async (): Promise<VmContent | undefined> =>
    present && (await host.hypervisor.content(vm.uuid));
  const presentXml = (await presentContent())?.xml;
  const here = await contentHere(host, source, {
    ...options,
    presentXml,
    keepsTuning: present !== undefined,
  });
  const { files, notes } = await forVm(
    host,
    source,
    wanted,
    // With single disks, the VM keeps the definition that it has.
    { here: partly ? { ...here, notes: [] } : here, presentXml },
    options,
  );
  const folder = sideFolder(files, into);
  const { media, notes: ofMedia } = partly
    ? { media: [], notes: [] }
    : await mediaFor(source, { name: vm.name, folder, xml: here.content.xml, isNewVm: false });
  const nvramPath = await nvramPathOf(source, situation);
  const isNewDevice = (at: string): boolean => files.some(({ path, device }) => device && path === at);
  const definitionNow = async (): Promise<NotedContent> => {
    const now = await presentContent();
    const content = (partly ? now : undefined) ?? here.content;
    return {
      ...content,
      // A volume may have the path of a deleted one, and is not that disk.
      ...(content.devices && { devices: content.devices.filter(({ at }) => !isNewDevice(at)) }),
      ...(await restoredDefinition(
        source,
        { xml: content.xml, presentXml: now?.xml },
        { files, media, nvramPath },
      )),
    };
  };
  return {
    files,
    media,
    folder,
    notes: [...placed, ...ofMedia, ...notes],
    planned: await definitionNow(),
    definitionNow,
  };
}

function newDisks(
  host: Host,
  source: Source,
  { vm, present }: Situation,
  into: string | undefined,
  options: ReplacementOptions,
): Promise<Placed> {
  const { format, places } = options;
  return placeDisks(host, {
    name: vm.name,
    disks: wantedDisks(source, options),
    places,
    byDefault: async ({ target }) =>
      into === undefined ? await homeOf(host, source, present, target) : { folder: into },
    inFolder: async (disk, folder) => ({
      disk,
      format,
      path: await freePath(source, folder, `${vm.name}-${disk.target}`, format),
    }),
  });
}

/** Returns the file for the UEFI variables. It is a new one, unless only some disks are rolled back. */
async function nvramPathOf(source: Source, { vm, present, partly }: Situation): Promise<string> {
  const old = present?.spec.nvramPath;
  if (partly && old !== undefined) return old;
  return await freePath(
    source,
    old === undefined ? libvirtPaths.nvram : dirname(old),
    `${vm.name}_VARS`,
    'fd',
  );
}

/** Returns where the VM's present definition is kept, or undefined if no definition is replaced. */
export const formerPathOf = async (
  source: Source,
  { vm, present, partly }: Situation,
  { folder }: Layout,
): Promise<string | undefined> =>
  partly || present === undefined ? undefined : await freePath(source, folder, `${vm.name}-before`, 'vm');

/** Returns the disk files that the VM has now and will no longer have, without those that are lost. */
export async function replacedFiles(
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
