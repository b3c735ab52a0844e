import { dirname } from 'node:path';
import type { Host } from '../../../host.ts';
import { rm } from '../../../util/files.ts';
import type { Progress } from '../../progress.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { placeOfPoint } from '../../targets/repository/points/points.ts';
import type { PointUse } from '../../targets/repository/repository.ts';
import { type DiskFile, restoreFiles } from '../diskFiles.ts';
import { imageBelow, mustBeServed } from './served/imageBelow.ts';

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
  const canWait = ({ format, disk }: DiskFile): boolean =>
    instant && format === 'qcow2' && !readOnly.includes(disk.target);
  return await Promise.all(
    files.map(async (file) =>
      canWait(file) ? { ...file, below: await imageBelow(host, source, file.disk) } : file,
    ),
  );
}

interface RestoredDisks {
  files: readonly DiskFile[];
  vm: PointUse['user'];
  /** Its definition with these disks. */
  xml: string;
  onProgress: (progress: Progress) => void;
}

/**
 * Restores the disks of a VM, then runs `work`, which puts them to use. If `work` fails, the disks are
 * deleted, since they would be in the way of the next attempt, unless the VM may have them.
 */
export async function useRestored(
  host: Host,
  source: Source,
  { files, vm, xml, onProgress }: RestoredDisks,
  work: () => Promise<void>,
): Promise<void> {
  const at = placeOfPoint(source.point);
  const { repository } = source.point;
  const { images } = source;
  // Before hours of copying, and before a VM is shut down.
  for (const folder of new Set(files.map(({ path }) => dirname(path))))
    await images.forVms?.mustReach(xml, images.at(folder));
  await mustBeServed(
    images,
    xml,
    files.flatMap(({ below }) => below ?? []),
  );
  const before = await diskFilesOf(host, vm.uuid);
  const isNoted = files.some(({ below }) => below !== undefined) && (await repository.noteUse(at, vm));
  let isUsed = false;
  try {
    await restoreFiles(source, files, onProgress);
    const use = async (): Promise<void> => {
      for (const { path } of files) await images.forVms?.handOver(xml, path);
      await work();
    };
    await use().catch(async (error: unknown) => {
      // The hypervisor may have the new definition all the same, if its answer was lost or a later step has failed.
      const now = await diskFilesOf(host, vm.uuid).catch(() => undefined);
      isUsed = now === undefined || files.some(({ path }) => now.includes(path) && !before.includes(path));
      if (!isUsed) for (const { path } of files) await rm(images.at(path), { force: true });
      throw error;
    });
  } catch (error) {
    if (isNoted && !isUsed) await repository.endUse(at, vm.uuid);
    throw error;
  }
}

/** Empty if this host does not have the VM. */
async function diskFilesOf({ hypervisor }: Host, uuid: string): Promise<string[]> {
  const vm = (await hypervisor.vms()).find((each) => each.uuid === uuid);
  return (vm?.spec.disks ?? []).flatMap(({ source }) => (source?.kind === 'file' ? [source.path] : []));
}
