import { attribute, child, element, writeXml, type XmlElement } from '../../../../util/xml.ts';
import { type Disk, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';

/** A disk in a backup job. */
export interface VmDisk {
  target: string;
  /** Its file or device, if it is one. */
  path: string | undefined;
  /** Tells it from the VM's other images. */
  image: string;
  /** libvirt tracks changes in the image itself. Only qcow2 can store them, and only if QEMU may write to it. */
  canTrack: boolean;
  /** True if QEMU's locks let others write to it, so that no bitmap has all its changes. */
  hasOtherWriters: boolean;
  /** The name of its device in the running VM. */
  alias: string;
}

/** The attributes of `<source>` that say which image it is: a file, a device, or one on the network or in a pool. */
const identities = ['file', 'dev', 'protocol', 'name', 'pool', 'volume'];

export const jobDiskOf = ({
  target,
  source,
  element: disk,
  format,
  isReadOnly,
  isShareable,
}: Disk): VmDisk => ({
  target,
  path: pathOf(source),
  image: identities
    .map((name) => attribute(child(disk, 'source'), name))
    .join(' ')
    .trim(),
  canTrack: format === 'qcow2' && !isReadOnly && child(disk, 'transient') === undefined,
  hasOtherWriters: isShareable || isReadOnly,
  alias: attribute(child(disk, 'alias'), 'name'),
});

/** The name under which a job exports the dirty bitmap of a disk. */
export const bitmapOf = (target: string): string => `changes-${target}`;

export interface JobPlan {
  socket: string;
  /** Path of the file, one for each disk, where QEMU keeps what the guest overwrites during the backup. */
  scratch: (target: string) => string;
  disks: readonly VmDisk[];
  /** The checkpoint from which changes are requested, and the disks that have it. */
  since?: { checkpoint: string; targets: ReadonlySet<string> } | undefined;
}

export function backupXml({ socket, scratch, disks, since }: JobPlan): string {
  const disk = ({ target }: VmDisk): XmlElement => {
    const mode = since?.targets.has(target)
      ? { exportbitmap: bitmapOf(target) }
      : since && { backupmode: 'full' };
    const attributes = { name: target, backup: 'yes', type: 'file', exportname: target, ...mode };
    return element('disk', attributes, [element('scratch', { file: scratch(target) })]);
  };
  return writeXml(
    element('domainbackup', { mode: 'pull' }, [
      since && element('incremental', {}, since.checkpoint),
      element('server', { transport: 'unix', socket }),
      element('disks', {}, disks.map(disk)),
    ]),
  );
}

/** `createdAt`: Unix milliseconds, for a checkpoint that already existed. */
export function checkpointXml(name: string, disks: readonly VmDisk[], createdAt?: number): string {
  const bitmap = createdAt === undefined ? undefined : name;
  const disk = ({ target, canTrack }: VmDisk): XmlElement =>
    element('disk', {
      name: target,
      ...(canTrack ? { checkpoint: 'bitmap', bitmap } : { checkpoint: 'no' }),
    });
  return writeXml(
    element('domaincheckpoint', {}, [
      element('name', {}, name),
      createdAt === undefined ? undefined : element('creationTime', {}, String(Math.floor(createdAt / 1000))),
      element('disks', {}, disks.map(disk)),
    ]),
  );
}
