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

/* Adds the overlays of a move to the disks of a VM, and merges them again, with virsh and qemu-img. */

/** The time limit for a tool that may read or write a whole image. */
export const wholeImageMs = dayMs;

interface Tools {
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

export async function checkpointsOf(virsh: Virsh, uuid: string): Promise<Checkpoints> {
  const disks = disksIn(await virsh.run(['dumpxml', uuid]))
    .filter(({ device }) => device === 'disk')
    .map(jobDiskOf);
  // The callers name the bitmaps themselves, so these checkpoints belong to no repository.
  return new Checkpoints(virsh, { uuid, repositoryId: '', disks });
}

/**
 * Puts an overlay on each of these disks of a running VM. Removes all bitmaps that track changes, except
 * those of the replica, whose names contain `kept`.
 */
export async function addOverlays(
  { runner, virsh }: Tools,
  uuid: string,
  disks: readonly LocalDiskFile[],
  kept: string,
): Promise<void> {
  const overlay = ({ target: name }: Disk): XmlElement => {
    const path = disks.find(({ target }) => target === name)?.path;
    return path === undefined
      ? element('disk', { name, snapshot: 'no' })
      : element('disk', { name, snapshot: 'external', type: 'file' }, [
          element('driver', { type: 'qcow2' }),
          element('source', { file: overlayOf(path) }),
        ]);
  };
  const xml = writeXml(
    element('domainsnapshot', {}, [
      element('disks', {}, disksIn(await virsh.run(['dumpxml', uuid])).map(overlay)),
    ]),
  );
  await withDocuments(virsh, ['snapshot-create', uuid, '--disk-only', '--atomic', '--no-metadata'], [xml]);
  // All other bitmaps must go. Only the overlay's part of a bitmap would migrate, and the next incremental
  // backup would be wrong without any sign. libvirt has no record of most bitmaps, and an image lists them
  // all only now that it is read-only.
  const checkpoints = await checkpointsOf(virsh, uuid);
  const others = async (): Promise<Set<string>> => {
    const facts = await Promise.all(disks.map(({ path }) => imageFacts(runner, path)));
    return new Set(
      facts.flatMap(({ bitmaps }) => bitmaps.map(({ name }) => name)).filter((name) => !name.includes(kept)),
    );
  };
  for (const name of await others()) {
    // QEMU opens the image below for writing to remove a bitmap from it.
    for (const { path } of disks) await liftWriteDenial(uuid, await realpath(path));
    await checkpoints.removeEverywhere(name);
  }
  const left = [...(await others())];
  if (left.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      message: `The bitmap ${left.join(', ')} cannot be removed, and would be wrong after the move.`,
      remedy: 'Remove it with the program that has made it.',
    });
}

/** Puts an empty overlay on an image that no VM uses yet, as on the host that a VM is about to move to. */
export async function addImageOverlay(runner: Runner, path: string): Promise<void> {
  const [{ size }, { uid, gid }] = await Promise.all([imageFacts(runner, path), stat(path)]);
  await createImage(runner, { path: overlayOf(path), format: 'qcow2' }, size, backingOptions(path, 'qcow2'));
  await chown(overlayOf(path), uid, gid);
}

/**
 * Merges the overlays into their disks and removes them, whether the VM runs, is off or is gone. If the VM no
 * longer uses an overlay, that was merged already and is older than the image below, so it is only removed.
 */
export async function commitOverlays(
  tools: Tools,
  uuid: string,
  disks: readonly LocalDiskFile[],
): Promise<void> {
  const { host, runner, virsh } = tools;
  // No start may come between the merge and the new definition.
  await host.exclusively(`start-${uuid}`, async () => {
    const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
    for (const disk of disks) {
      const overlay = overlayOf(disk.path);
      if (vm !== undefined && !isOff(vm.state)) await pivot(tools, uuid, disk);
      else if (
        (vm === undefined || (await overlayInUse(virsh, uuid, disk)) !== undefined) &&
        (await exists(overlay))
      )
        await runner.must(['qemu-img', 'commit', '-q', '-d', '-f', 'qcow2', overlay], {
          timeoutMs: wholeImageMs,
        });
      if (vm !== undefined) await nameInDefinition(virsh, uuid, disk);
      await rm(overlay, { force: true });
    }
  });
}

/** Returns the disk as libvirt describes it now, if the VM uses its overlay. */
const overlayInUse = async (virsh: Virsh, uuid: string, { path }: LocalDiskFile): Promise<Disk | undefined> =>
  disksIn(await virsh.run(['dumpxml', uuid])).find(({ source }) => pathOf(source) === overlayOf(path));

/**
 * Merges the overlay of a running VM into its disk, and switches the VM back to that disk. Continues a merge
 * that is already in progress, and rejects if a merge ends without the switch.
 */
export async function pivot({ host, virsh }: Tools, uuid: string, disk: LocalDiskFile): Promise<void> {
  await endBackupJob(virsh, host.clock, uuid);
  let isBegun = false;
  for (
    let now = await overlayInUse(virsh, uuid, disk);
    now !== undefined;
    now = await overlayInUse(virsh, uuid, disk)
  ) {
    // libvirt shows a merge in progress as a `mirror` element of the disk.
    const mirror = child(now.element, 'mirror');
    if (mirror === undefined && isBegun)
      throw new MinimeError({
        kind: 'storage',
        message: `${overlayOf(disk.path)} cannot be merged into its disk.`,
        remedy: 'Check that its storage has room.',
      });
    if (mirror === undefined) {
      await liftWriteDenial(uuid, await realpath(disk.path));
      await virsh.run(['blockcommit', uuid, disk.target, '--active', '--shallow'], minuteMs);
    } else if (attribute(mirror, 'ready') === 'yes')
      await virsh.run(['blockjob', uuid, disk.target, '--pivot'], 10 * minuteMs);
    else await host.clock.sleep(200);
    isBegun = true;
  }
}

/**
 * Makes the VM's persistent definition name the disk instead of its overlay. A pivot does this by itself,
 * unless libvirt ends at that moment.
 */
async function nameInDefinition(virsh: Virsh, uuid: string, { path }: LocalDiskFile): Promise<void> {
  const xml = await virsh.run(['dumpxml', uuid, '--inactive', '--security-info']);
  const isOverlay = (one: XmlElement): boolean => attribute(child(one, 'source'), 'file') === overlayOf(path);
  if (!disksIn(xml).some((each) => isOverlay(each.element))) return;
  const disk = (one: XmlElement): XmlElement =>
    isOverlay(one)
      ? change(without(one, 'backingStore'), { source: (source) => withAttributes(source, { file: path }) })
      : one;
  await withDocuments(
    virsh,
    ['define'],
    [writeXml(change(parseXml(xml, 'domain'), { devices: (devices) => change(devices, { disk }) }))],
  );
}

/**
 * False only if the file is missing. Any other error rejects, because an overlay that passed for missing
 * would be deleted with the guest's writes.
 */
const exists = (path: string): Promise<boolean> =>
  stat(path).then(
    () => true,
    (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
  );
