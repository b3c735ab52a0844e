import { randomBytes } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { z } from 'zod';
import { disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { type Host } from '../../../host.ts';
import { type Runner } from '../../../ports/runner.ts';
import { type NamedVm } from '../../../store/register/entry.ts';
import { parseJson } from '../../../util/json.ts';
import { stampPrefix } from '../diskStamp.ts';
import { mustNotDelayFailover } from '../guards.ts';
import { type DiskSnapshot, type SnapshotOptions } from '../source.ts';
import { hasSnapshots } from './checkpoints.ts';
import { chooseDisks } from './chooseDisks.ts';
import { directDisks } from './directDisks.ts';
import { mustBeIntact } from './imageDamage.ts';
import { jobDiskOf } from './jobXml.ts';
import { readStopped } from './stoppedVm.ts';
import { imageIn } from './trackedImage.ts';

const infoSchema = z.object({
  'virtual-size': z.number(),
  'backing-filename': z.string().optional(),
  snapshots: z.array(z.object({ name: z.string() })).default([]),
  'format-specific': z.object({
    data: z.object({
      bitmaps: z.array(z.object({ name: z.string(), flags: z.array(z.string()) })).default([]),
    }),
  }),
});

/** Of a qcow2 image that no VM writes to. */
export async function imageFacts(
  runner: Runner,
  path: string,
): Promise<{
  size: number;
  hasBase: boolean;
  snapshots: { name: string }[];
  bitmaps: { name: string; flags: string[] }[];
}> {
  const info = infoSchema.parse(
    parseJson(await runner.must(['qemu-img', 'info', '--force-share', '--output=json', '-f', 'qcow2', path])),
  );
  return {
    size: info['virtual-size'],
    hasBase: info['backing-filename'] !== undefined,
    snapshots: info.snapshots,
    bitmaps: info['format-specific'].data.bitmaps,
  };
}

/** Like `readStopped`, but by the bitmap that the VM has left. Where that is missing, or a crash has left it "in-use", a new one begins. */
export async function readStoppedTracked(
  deps: { host: Host; runner: Runner; virsh: Virsh },
  vm: NamedVm,
  { repositoryId, last, tracked }: SnapshotOptions,
): Promise<DiskSnapshot> {
  const { runner, virsh } = deps;
  await mustNotDelayFailover(deps.host);
  const { disks } = chooseDisks(disksIn(await virsh.run(['dumpxml', vm.uuid, '--inactive'])), []);
  const images = await Promise.all(
    disks.map(async (disk) => {
      const path = pathOf(disk.source && (await findVolume(virsh, disk.source))) ?? '';
      const facts = await imageFacts(runner, path).catch(async (error: unknown) => {
        await mustBeIntact(runner, path);
        throw error;
      });
      return { ...jobDiskOf(disk), ...facts, path };
    }),
  );
  const removeOwnBitmaps = async (): Promise<void> => {
    for (const { path, bitmaps } of images)
      for (const { name } of bitmaps)
        if (name.includes(repositoryId))
          await runner.must(['qemu-img', 'bitmap', '--remove', '-f', 'qcow2', path, name]);
  };
  if (await hasSnapshots(virsh, vm.uuid)) {
    await removeOwnBitmaps();
    return await readByStamps(deps, vm, images, tracked);
  }
  const isTracked =
    last !== null &&
    images.every(
      ({ target, image, bitmaps }) =>
        imageIn(tracked.get(target) ?? '') === image &&
        bitmaps.some(({ name, flags }) => name === last && flags.join() === 'auto'),
    );
  // An image that was cut short or exchanged has lost its bitmap, and would overwrite all of a whole replica.
  for (const { path } of isTracked ? [] : images) await mustBeIntact(runner, path);
  const checkpoint = isTracked ? last : `minime-${repositoryId}-${randomBytes(4).toString('hex')}`;
  if (!isTracked) {
    await removeOwnBitmaps();
    for (const { path } of images)
      await runner.must(['qemu-img', 'bitmap', '--add', '-f', 'qcow2', path, checkpoint]);
  }
  const stopped = await readStopped(deps, vm, { excluded: [], tracked: new Map() });
  const direct = directDisks(deps);
  return {
    ...stopped,
    checkpoint,
    incremental: new Set(isTracked ? images.map(({ target }) => target) : []),
    // The stamp of the backing files is handed on, so that the next pass of the running VM compares it.
    tracked: isTracked ? tracked : new Map(images.map(({ target, image }) => [target, image])),
    open: (target, what) => {
      const disk = disks.find((each) => each.target === target);
      return what === 'all' || disk === undefined
        ? stopped.open(target, what)
        : direct.open(disk, checkpoint);
    },
    end: () => direct.close().then(() => stopped.end()),
  };
}

/** A bitmap would keep the VM from being reverted to its snapshots. So its disks are either untouched, or read whole. */
async function readByStamps(
  deps: { host: Host; runner: Runner; virsh: Virsh },
  vm: NamedVm,
  images: readonly { target: string; path: string }[],
  last: ReadonlyMap<string, string>,
): Promise<DiskSnapshot> {
  const tracked = new Map<string, string>();
  for (const { target, path } of images) {
    const { ino, size, mtimeNs } = await stat(path, { bigint: true });
    tracked.set(target, `${stampPrefix}${ino}-${size}-${mtimeNs}`);
  }
  const isUntouched = images.every(({ target }) => tracked.get(target) === last.get(target));
  for (const { path } of isUntouched ? [] : images) await mustBeIntact(deps.runner, path);
  const stopped = await readStopped(deps, vm, { excluded: [], tracked: new Map() });
  return { ...stopped, tracked, incremental: new Set(isUntouched ? tracked.keys() : []) };
}
