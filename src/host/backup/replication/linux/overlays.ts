import { chown, realpath, rm, stat } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { dayMs, minuteMs } from '../../../../util/units.ts';
import {
  attribute,
  change,
  child,
  element,
  parseXml,
  withAttributes,
  without,
  writeXml,
  type XmlElement,
} from '../../../../util/xml.ts';
import { endBackupJob } from '../../../adapters/linux/libvirt/backupJob.ts';
import { type Disk, disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { withDocuments } from '../../../adapters/linux/libvirt/virshDocuments.ts';
import { type Host } from '../../../host.ts';
import { type Runner } from '../../../ports/runner.ts';
import { overlayOf } from '../../../replicas/localDisks.ts';
import { type LocalDiskFile } from '../../../replicas/records.ts';
import { isMissing } from '../../../util/filesIfThere.ts';
import { backingOptions, createImage } from '../../images/makeImage.ts';
import { Checkpoints } from '../../sources/libvirt/checkpoints.ts';
import { imageFacts } from '../../sources/libvirt/imageBitmaps.ts';
import { jobDiskOf } from '../../sources/libvirt/jobXml.ts';
import { liftWriteDenial } from './appArmorProfile.ts';

/*
 * The overlays of a move, made with virsh and qemu-img. `linuxReplication.ts` offers these functions.
 *
 * Before the migration, the old host calls `addOverlays`, and the new host `addImageOverlay`. The VM then
 * writes only to its overlays, and only the overlays have to migrate. Afterwards, or if the move fails,
 * `commitOverlays` merges each overlay into the disk below it.
 *
 * A bitmap is QEMU's record, inside an image, of the blocks that have changed since a backup or a pass.
 */

/** The time limit for a tool that may read or write a whole image. */
export const wholeImageMs = dayMs;
/** How often libvirt is asked whether the merge of a running VM's overlay is ready. */
const mergePollMs = 200;

interface Tools {
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

/**
 * Puts an overlay on each of these disks of a running VM. Removes all bitmaps except those of the replica,
 * whose names contain `trackingId`.
 */
export async function addOverlays(
  tools: Tools,
  uuid: string,
  disks: readonly LocalDiskFile[],
  trackingId: string,
): Promise<void> {
  const { virsh } = tools;
  const xml = snapshotXml(disksIn(await virsh.run(['dumpxml', uuid])), disks);
  await withDocuments(virsh, ['snapshot-create', uuid, '--disk-only', '--atomic', '--no-metadata'], [xml]);
  await removeOtherBitmaps(tools, uuid, disks, trackingId);
}

/** Describes an external snapshot that gives each of `disks` an overlay, and leaves out all other disks. */
function snapshotXml(allDisks: readonly Disk[], disks: readonly LocalDiskFile[]): string {
  const diskElements = allDisks.map(({ target: name }) => {
    const path = disks.find(({ target }) => target === name)?.path;
    if (path === undefined) return element('disk', { name, snapshot: 'no' });
    return element('disk', { name, snapshot: 'external', type: 'file' }, [
      element('driver', { type: 'qcow2' }),
      element('source', { file: overlayOf(path) }),
    ]);
  });
  return writeXml(element('domainsnapshot', {}, [element('disks', {}, diskElements)]));
}

/**
 * Removes each bitmap whose name lacks `trackingId`, and rejects if one stays. Only the overlay's part of a
 * bitmap would migrate, so the next incremental backup would be wrong without any sign.
 *
 * The overlays must exist already. libvirt has no record of most bitmaps, and an image lists all of its
 * bitmaps only once an overlay has made it read-only.
 */
async function removeOtherBitmaps(
  { runner, virsh }: Tools,
  uuid: string,
  disks: readonly LocalDiskFile[],
  trackingId: string,
): Promise<void> {
  const checkpoints = await checkpointsOf(virsh, uuid);
  const listOtherBitmaps = async (): Promise<string[]> => {
    const facts = await Promise.all(disks.map(({ path }) => imageFacts(runner, path)));
    const names = new Set(facts.flatMap(({ bitmaps }) => bitmaps.map(({ name }) => name)));
    return [...names].filter((name) => !name.includes(trackingId));
  };
  for (const name of await listOtherBitmaps()) {
    // To remove a bitmap, QEMU writes to the image below the overlay, which AppArmor may deny.
    for (const { path } of disks) await liftWriteDenial(uuid, await realpath(path));
    await checkpoints.removeEverywhere(name);
  }
  const remaining = await listOtherBitmaps();
  if (remaining.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      message: `The bitmap ${remaining.join(', ')} cannot be removed, and would be wrong after the move.`,
      remedy: 'Remove it with the program that has made it.',
    });
}

/** Returns the object that removes bitmaps from the disks of a running VM. libvirt calls them checkpoints. */
export async function checkpointsOf(virsh: Virsh, uuid: string): Promise<Checkpoints> {
  const disks = disksIn(await virsh.run(['dumpxml', uuid]))
    .filter(({ device }) => device === 'disk')
    .map(jobDiskOf);
  // The callers give the full name of each bitmap, so no repository is needed to derive names from.
  return new Checkpoints(virsh, { uuid, repositoryId: '', disks });
}

/** Puts an empty overlay on an image that no VM uses yet, on the host that a VM is about to move to. */
export async function addImageOverlay(runner: Runner, path: string): Promise<void> {
  const [{ size }, { uid, gid }] = await Promise.all([imageFacts(runner, path), stat(path)]);
  await createImage(runner, { path: overlayOf(path), format: 'qcow2' }, size, backingOptions(path, 'qcow2'));
  await chown(overlayOf(path), uid, gid);
}

/** Merges the overlays into their disks and removes them, whether the VM runs, is off or is gone. */
export async function commitOverlays(
  tools: Tools,
  uuid: string,
  disks: readonly LocalDiskFile[],
): Promise<void> {
  const { host, virsh } = tools;
  // The lock keeps the VM from starting while its definition still names an overlay that has been merged.
  await host.exclusively(`start-${uuid}`, async () => {
    const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
    for (const disk of disks) {
      if (vm === undefined) await mergeOffline(tools, disk);
      else {
        if (!isOff(vm.state)) await mergeLive(tools, uuid, disk);
        // An overlay that the VM no longer uses was merged already. It is older than the disk by now, and
        // must not be merged again.
        else if ((await diskOnOverlay(virsh, uuid, disk)) !== undefined) await mergeOffline(tools, disk);
        await removeOverlayFromDefinition(virsh, uuid, disk);
      }
      await rm(overlayOf(disk.path), { force: true });
    }
  });
}

/** Merges the overlay of a disk that no QEMU has open. Does nothing if the overlay is gone. */
async function mergeOffline({ runner }: Tools, { path }: LocalDiskFile): Promise<void> {
  const overlay = overlayOf(path);
  if (!(await exists(overlay))) return;
  await runner.must(['qemu-img', 'commit', '-q', '-d', '-f', 'qcow2', overlay], { timeoutMs: wholeImageMs });
}

/**
 * Merges the overlay of a running VM into its disk. libvirt does that in two steps: `blockcommit` copies the
 * data in the background, and once that is ready, a "pivot" switches the VM back to the disk. This function
 * continues a merge that is already in progress, and rejects if a merge ends without the pivot.
 */
export async function mergeLive({ host, virsh }: Tools, uuid: string, disk: LocalDiskFile): Promise<void> {
  await endBackupJob(virsh, host.clock, uuid);
  let hasMergeBegun = false;
  for (;;) {
    const liveDisk = await diskOnOverlay(virsh, uuid, disk);
    if (liveDisk === undefined) return;
    // libvirt shows a merge in progress as a `mirror` element of the disk.
    const merge = child(liveDisk.element, 'mirror');
    if (merge === undefined) {
      if (hasMergeBegun)
        throw new MinimeError({
          kind: 'storage',
          message: `${overlayOf(disk.path)} cannot be merged into its disk.`,
          remedy: 'Check that its storage has room.',
        });
      await liftWriteDenial(uuid, await realpath(disk.path));
      await virsh.run(['blockcommit', uuid, disk.target, '--active', '--shallow'], minuteMs);
    } else if (attribute(merge, 'ready') === 'yes') {
      await virsh.run(['blockjob', uuid, disk.target, '--pivot'], 10 * minuteMs);
    } else {
      await host.clock.sleep(mergePollMs);
    }
    hasMergeBegun = true;
  }
}

/** Returns the disk as libvirt describes it now, or undefined if the VM does not use the disk's overlay. */
const diskOnOverlay = async (
  virsh: Virsh,
  uuid: string,
  { path }: LocalDiskFile,
): Promise<Disk | undefined> =>
  disksIn(await virsh.run(['dumpxml', uuid])).find(({ source }) => pathOf(source) === overlayOf(path));

/**
 * Makes the VM's persistent definition name the disk instead of its overlay. This is needed after an offline
 * merge. A pivot changes the definition by itself, unless libvirt ends at that moment.
 */
async function removeOverlayFromDefinition(
  virsh: Virsh,
  uuid: string,
  { path }: LocalDiskFile,
): Promise<void> {
  const xml = await virsh.run(['dumpxml', uuid, '--inactive', '--security-info']);
  const namesOverlay = (disk: XmlElement): boolean =>
    attribute(child(disk, 'source'), 'file') === overlayOf(path);
  if (!disksIn(xml).some((disk) => namesOverlay(disk.element))) return;
  const withoutOverlay = (disk: XmlElement): XmlElement => {
    if (!namesOverlay(disk)) return disk;
    return change(without(disk, 'backingStore'), {
      source: (source) => withAttributes(source, { file: path }),
    });
  };
  const domain = change(parseXml(xml, 'domain'), {
    devices: (devices) => change(devices, { disk: withoutOverlay }),
  });
  await withDocuments(virsh, ['define'], [writeXml(domain)]);
}

/**
 * Returns false only if the file is missing, and rejects on any other error. An overlay that was mistaken for
 * missing would not be merged, and would then be deleted with the guest's writes.
 */
const exists = (path: string): Promise<boolean> =>
  stat(path).then(
    () => true,
    (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
  );
