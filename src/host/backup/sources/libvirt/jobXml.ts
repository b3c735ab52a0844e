import {
  attribute,
  child,
  children,
  element,
  parseXml,
  writeXml,
  type XmlElement,
} from '../../../../util/xml.ts';

/** A disk that is backed up. */
export interface VmDisk {
  target: string;
  format: string;
  /** Empty unless the disk is a file. */
  path: string;
  /** Path of the block device. Empty unless the disk is a device of this host. */
  device: string;
  /** Tells it from the VM's other images. */
  image: string;
  /** True for qcow2: libvirt tracks changes in the image itself, which other formats cannot store. */
  canTrack: boolean;
}

/** The attributes of `<source>` that say which image it is: a file, a device, or one on the network or in a pool. */
const identities = ['file', 'dev', 'protocol', 'name', 'pool', 'volume'];

/** Disks of a domain, without CD-ROM and floppy drives, and without empty or read-only ones. */
export function disksOf(domainXml: string): VmDisk[] {
  return children(child(parseXml(domainXml, 'domain'), 'devices'), 'disk')
    .filter((disk) => (attribute(disk, 'device') || 'disk') === 'disk')
    .filter((disk) => child(disk, 'source') !== undefined && child(disk, 'readonly') === undefined)
    .map((disk) => {
      const format = attribute(child(disk, 'driver'), 'type') || 'raw';
      return {
        target: attribute(child(disk, 'target'), 'dev'),
        format,
        path: attribute(child(disk, 'source'), 'file'),
        device: attribute(child(disk, 'source'), 'dev'),
        image: identities
          .map((name) => attribute(child(disk, 'source'), name))
          .join(' ')
          .trim(),
        canTrack: format === 'qcow2',
      };
    });
}

/**
 * The disks that still have the image that they had. All images of a VM have bitmaps of the same names, and
 * libvirt does not notice if two disks were exchanged: their changes would be applied to each other's content.
 */
export const withSameImage = (disks: readonly VmDisk[], before: ReadonlyMap<string, string>): VmDisk[] =>
  disks.filter(({ target, image }) => before.get(target) === image);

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
