import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { backupJobOf } from '../../../adapters/linux/libvirt/backupJob.ts';
import { ColdBackupMark } from '../../../adapters/linux/libvirt/coldBackup.ts';
import { type Disk, disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { mustBeOff } from '../../../copies/replaceable.ts';
import type { Tidied } from '../../../ports/vmBitmaps.ts';
import type { NamedVm } from '../../../store/register/entry.ts';
import { BitmapNotes, runOf } from './bitmapNotes.ts';
import { Checkpoints, hasSnapshots } from './checkpoints.ts';
import { imageFacts } from './imageBitmaps.ts';
import { jobDiskOf, type VmDisk } from './jobXml.ts';
import { copyToMemory, isRecording } from './memoryBitmaps.ts';
import { isRefusal, Monitor } from './monitor.ts';
import type { ReadDeps } from './pacedView.ts';

/*
 * Removes Minime's bitmaps from a VM's images where they break other tools:
 *
 * | bitmap | QEMU refuses | afterwards |
 * |---|---|---|
 * | any, once the VM has an internal snapshot | to revert, after libvirt has ended the VM | it continues in memory, which a revert discards |
 * | one that a crash has left "in use" | to resize the disk | nothing is lost: it was useless |
 */

/** A disk with the bitmaps of Minime that its image lists. */
interface Image extends VmDisk {
  bitmaps: { name: string; flags: string[] }[];
}

interface Found {
  vm: NamedVm;
  images: Image[];
  hasSnapshots: boolean;
}

const isOfReplica = (name: string): boolean => name.startsWith('minime-replica');

export async function tidyBitmaps(deps: ReadDeps, vm: NamedVm): Promise<Tidied> {
  const { virsh } = deps;
  const state = (await virsh.run(['domstate', vm.uuid, '--reason'])).trim();
  const isOff = state.startsWith('shut off');
  // While a VM starts or migrates, QEMU may not have its bitmaps yet.
  if (!isOff && !/^(running|idle|pmsuspended|paused \((user|from snapshot|unknown))/.test(state))
    return 'later';
  const definition = await virsh.run(['dumpxml', vm.uuid]);
  const disks = disksIn(definition).filter((disk) => disk.device === 'disk' && jobDiskOf(disk).canTrack);
  if (disks.length === 0) return 'done';
  const images = await Promise.all(disks.map((disk) => imageOf(deps, disk)));
  const found = { vm, images, hasSnapshots: await hasSnapshots(virsh, vm.uuid) };
  try {
    if (isOff) return await tidyStopped(deps, found);
    return await (found.hasSnapshots
      ? moveToMemory(deps, found, runOf(definition))
      : removeBroken(deps, found));
  } catch (error) {
    if (toErrorInfo(error).kind === 'busy') return 'later';
    throw error;
  }
}

async function imageOf({ runner, virsh }: ReadDeps, disk: Disk): Promise<Image> {
  const path = pathOf(disk.source && (await findVolume(virsh, disk.source)));
  // Whoever needs an image that cannot be opened reports that.
  const facts =
    path === undefined
      ? undefined
      : await imageFacts(runner, path).catch((error: unknown) =>
          isRefusal(error) ? undefined : Promise.reject(error as Error),
        );
  const bitmaps = facts?.bitmaps.filter(({ name }) => /^minime-[\w-]+$/.test(name)) ?? [];
  return { ...jobDiskOf(disk), path, bitmaps };
}

/** Neither a migration nor the beginning of a backup goes on meanwhile. */
function whileIdle(
  { host, virsh }: ReadDeps,
  { uuid }: NamedVm,
  work: () => Promise<Tidied>,
): Promise<Tidied> {
  const unlessBackedUp = async (): Promise<Tidied> =>
    (await backupJobOf(virsh, uuid)) === undefined ? await work() : 'later';
  return host.exclusively(`snapshots-${uuid}`, unlessBackedUp, 0);
}

async function moveToMemory(deps: ReadDeps, { vm, images }: Found, run: string): Promise<Tidied> {
  const { uuid } = vm;
  const notes = new BitmapNotes(deps.host, uuid);
  const noted = await notes.read();
  const names = new Set([
    ...[...noted].flatMap(([name, { isInImages }]) => (isInImages ? name : [])),
    ...images.flatMap(({ bitmaps }) => bitmaps.map(({ name }) => name)),
  ]);
  if (names.size === 0) return 'done';
  const checkpoints = new Checkpoints(deps.virsh, { uuid, repositoryId: '', disks: images });
  return await whileIdle(deps, vm, async () => {
    let tidied: Tidied = 'done';
    for (const name of names) {
      const note = noted.get(name);
      // Without a note we do not know whether the job allows a taint.
      const mayBeInMemory = note?.mayBeInMemory ?? isOfReplica(name);
      if (mayBeInMemory) await continueInMemory(new Monitor(deps.virsh, uuid), images, name);
      await checkpoints.removeEverywhere(name);
      let isInImages = false;
      for (const image of images) isInImages ||= await checkpoints.isIntact(image, name);
      if (isInImages) tidied = 'stuck';
      if (note !== undefined || mayBeInMemory)
        await notes.write(name, { run, isInImages, isInMemory: mayBeInMemory, mayBeInMemory });
    }
    return tidied;
  });
}

/** If QEMU refuses, the disk is read whole once. */
async function continueInMemory(monitor: Monitor, images: readonly Image[], name: string): Promise<void> {
  try {
    const nodes = await monitor.topNodes();
    for (const node of images.flatMap(({ alias }) => nodes.get(alias) ?? []))
      if (isRecording(node, name)) await copyToMemory(monitor, node, name);
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
}

/** The image of a running VM calls all its bitmaps "in use", so libvirt must say which are broken. */
async function removeBroken(deps: ReadDeps, { vm, images }: Found): Promise<Tidied> {
  // The next pass of a replica comes soon and removes its own, and a move must not be disturbed.
  const suspects = images.flatMap((image) =>
    image.bitmaps.flatMap(({ name }) => (isOfReplica(name) ? [] : { image, name })),
  );
  if (suspects.length === 0) return 'done';
  const checkpoints = new Checkpoints(deps.virsh, { uuid: vm.uuid, repositoryId: '', disks: images });
  return await whileIdle(deps, vm, async () => {
    for (const { image, name } of suspects)
      if (await checkpoints.isBroken(image, name)) await checkpoints.removeEverywhere(name, [image]);
    return 'done';
  });
}

async function tidyStopped({ host, runner }: ReadDeps, { vm, images, hasSnapshots }: Found): Promise<Tidied> {
  const unwanted = images.flatMap(({ path = '', bitmaps }) =>
    bitmaps.flatMap(({ name, flags }) => (hasSnapshots || flags.includes('in-use') ? { path, name } : [])),
  );
  if (unwanted.length === 0) return 'done';
  if (await new ColdBackupMark(host.paths.run, vm.uuid).isSet()) return 'later';
  // Locks do not reach every host, and a write to the image of a VM that runs elsewhere would damage it.
  await mustBeOff(host, vm, 'its bitmaps stay');
  for (const { path, name } of unwanted) {
    const { code, stderr } = await runner.run(['qemu-img', 'bitmap', '--remove', '-f', 'qcow2', path, name]);
    if (/Failed to get .* lock/.test(stderr))
      throw new MinimeError({ kind: 'conflict', message: `Another program is using ${path}.` });
    if (code !== 0) return 'stuck';
  }
  if (hasSnapshots) await new BitmapNotes(host, vm.uuid).remove('');
  return 'done';
}
