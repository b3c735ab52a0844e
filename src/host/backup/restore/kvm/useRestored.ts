import { dirname } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import type { Host } from '../../../host.ts';
import { type VmContent } from '../../../ports/hypervisor.ts';
import { rm } from '../../../util/files.ts';
import type { Images } from '../../images/images.ts';
import type { Progress } from '../../progress.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { placeOfPoint } from '../../targets/repository/points/points.ts';
import type { PointUse } from '../../targets/repository/repository.ts';
import { writable } from '../../targets/repository/repository.ts';
import type { DiskFile } from '../diskFiles.ts';
import { type MediumFile, makeMediaFolders } from './media.ts';
import { imageBelow, mustBeServed } from './served/imageBelow.ts';
import { DiskWriting } from './volumes/writeDisks.ts';

/**
 * With `instant`, the disks get no data of their own, and read from the restore point. Not so those that QEMU cannot copy
 * into: raw ones, and those that are `readOnly`.
 */
export async function onPoint(
  host: Host,
  source: Source,
  files: readonly DiskFile[],
  { instant = false, readOnly }: { instant?: boolean | undefined; readOnly: readonly string[] },
): Promise<readonly DiskFile[]> {
  // The repository must note that a VM runs from it.
  if (instant) writable(source.point.repository);
  const canWait = ({ format, disk }: DiskFile): boolean =>
    instant && format === source.images.vmFormat && !readOnly.includes(disk.target);
  return await Promise.all(
    files.map(async (file) =>
      canWait(file) ? { ...file, below: await imageBelow(host, source, file.disk) } : file,
    ),
  );
}

interface RestoredDisks {
  files: readonly DiskFile[];
  media: readonly MediumFile[];
  vm: PointUse['user'];
  /** Its definition with these disks. */
  xml: string;
  onProgress: (progress: Progress) => void;
  /** True if Minime tries again by itself, so that disks which stay would fill the storage. */
  isRepeated?: boolean;
}

/** Defines the restored VM. */
export type Define = (content: VmContent) => Promise<void>;

/**
 * Restores the disks of a VM, then runs `work`, which puts them to use. If `work` fails, the disks are
 * deleted, since they would be in the way of the next attempt, unless the VM may have them, or only its definition was refused.
 */
export async function useRestored(
  host: Host,
  source: Source,
  { files, media, vm, xml, onProgress, isRepeated = false }: RestoredDisks,
  work: (define: Define) => Promise<void>,
): Promise<void> {
  const at = placeOfPoint(source.point);
  const { repository } = source.point;
  const { images } = source;
  // Before hours of copying, and before a VM is shut down.
  const devices = files.flatMap(({ path, device }) => (device === undefined ? [] : path));
  const plain = [...files, ...media].map(({ path }) => path).filter((path) => !devices.includes(path));
  await makeMediaFolders(source, media);
  for (const folder of new Set(plain.map((path) => dirname(path))))
    await images.forVms?.mustReach(xml, images.at(folder));
  await mustBeServed(
    images,
    xml,
    files.flatMap(({ below }) => below ?? []),
  );
  const before = await diskFilesOf(host, vm.uuid);
  const isNoted =
    files.some(({ below }) => below !== undefined) && (await writable(repository).noteUse(at, vm));
  let isUsed = false;
  const onKept = (): void => {
    isUsed = true;
  };
  const paths = files.map(({ path }) => path);
  const areWorthKeeping = !isRepeated && files.every(({ below }) => below === undefined);
  let isRefused = false;
  const define: Define = (content) =>
    host.hypervisor.define(vm.uuid, content, { isRestore: true }).catch((error: unknown) => {
      const info = toErrorInfo(error);
      if (!areWorthKeeping || !['invalid-input', 'conflict'].includes(info.kind)) throw error;
      isRefused = true;
      const kept = `The restored disks are complete, and stay: ${paths.join(', ')}. Make a VM from them, or delete them and restore again.`;
      throw new MinimeError({ ...info, remedy: `${info.remedy ?? ''} ${kept}`.trim() });
    });
  try {
    const writing = new DiskWriting(host, source, files);
    await writing.write(onProgress, media);
    await handOverFor(
      { host, images },
      { uuid: () => vm.uuid, xml, paths: plain, devices, before, onKept, mustStay: () => isRefused },
      () => work(define),
    ).catch(async (error: unknown) => {
      throw isUsed || isRefused ? error : await writing.undo(error);
    });
  } catch (error) {
    if (isNoted && !isUsed) await writable(repository).endUse(at, vm.uuid);
    throw error;
  }
}

interface NewDisks {
  /** Asked once the work has failed: an import settles it only at the end. */
  uuid: () => string;
  xml: string;
  paths: readonly string[];
  /** Its new block devices. libvirt gives it these when it starts, and they are never deleted here. */
  devices?: readonly string[];
  /** The files that the VM had until now. */
  before: readonly string[];
  /** Called if they stay although the work has failed. */
  onKept?: () => void;
  /** Asked once the work has failed. */
  mustStay?: () => boolean;
}

/** Gives new files to a VM, then runs `work`, which defines it. If that fails, deletes them unless the VM may have them. */
export async function handOverFor(
  { host, images }: { host: Host; images: Images },
  { uuid, xml, paths, devices = [], before, onKept, mustStay }: NewDisks,
  work: () => Promise<void>,
): Promise<void> {
  try {
    for (const path of paths) await images.forVms?.handOver(xml, path);
    await work();
  } catch (error) {
    if (mustStay?.() === true) throw error;
    // The hypervisor may have the new definition all the same, if its answer was lost or a later step has failed.
    const now = await diskFilesOf(host, uuid()).catch(() => undefined);
    const isInUse = (path: string): boolean => now?.includes(path) === true && !before.includes(path);
    if (now === undefined || [...paths, ...devices].some(isInUse)) onKept?.();
    else for (const path of paths) await rm(images.at(path), { force: true });
    throw error;
  }
}

/** Empty if this host does not have the VM. */
async function diskFilesOf({ hypervisor }: Host, uuid: string): Promise<string[]> {
  const vm = (await hypervisor.vms()).find((each) => each.uuid === uuid);
  return (vm?.spec.disks ?? []).flatMap(({ source }) => pathOf(source) ?? []);
}
