import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';
import { child } from '../../util/xml.ts';
import { disksIn } from '../adapters/linux/libvirt/definitions/disk.ts';
import { type VmSpec } from '../ports/hypervisor.ts';
import { disksByPlace } from '../util/sharedPaths.ts';
import { type LocalDiskFile } from './records.ts';

/* Decides which disks of a VM on KVM go into its replica, and refuses disks that cannot be replicated. */

export interface LocalDisks {
  /** The disks that a replica of the VM holds. Empty if the VM is on shared storage. */
  disks: LocalDiskFile[];
  /** Why the VM can have no replica. */
  obstacle?: ErrorInfo | undefined;
}

/** Use this as `isShared` to get all disk files of a VM, wherever they lie. */
export const nothingIsShared = (): boolean => false;

/**
 * Finds the disks of a VM that are files on this host's own storage. Any other disk is an obstacle.
 * `isShared` says whether a path is on shared storage. Pure.
 */
export function localDisksOf(spec: VmSpec, isShared: (path: string) => boolean): LocalDisks {
  // Only a disk that is a local file has a `path` here.
  const allDisks = disksByPlace(spec, isShared);
  const disks = allDisks.flatMap(({ target, path }) => (path === undefined ? [] : { target, path }));
  const nonLocalDisk = allDisks.find(({ path }) => path === undefined);
  if (nonLocalDisk === undefined) return { disks };
  return {
    disks,
    obstacle: {
      kind: 'unsupported',
      message: `Disk ${nonLocalDisk.target} is no file on this host's own storage.`,
      cause:
        disks.length > 0
          ? 'After a failover, it would be newer than the replicated disks.'
          : 'Only such files are replicated.',
      remedy:
        'Put all disks of the VM into local qcow2 files. Or put all on shared storage, and end its replication.',
    },
  };
}

/**
 * Throws unless the changes of each of these `disks` can be tracked, and a plain image can stand in for it.
 * `xml` is the VM's definition, and `format` is the image format that tracks changes.
 */
export function mustBeReplicable(xml: string, disks: readonly LocalDiskFile[], format: string): void {
  for (const disk of disksIn(xml)) {
    const path = disks.find(({ target }) => target === disk.target)?.path;
    if (path === undefined) continue;
    const refused = (what: string, remedy: string): MinimeError =>
      new MinimeError({ kind: 'unsupported', message: `Disk ${disk.target} ${what}.`, remedy });
    if (disk.encryption !== undefined)
      throw refused(
        'is encrypted, and its replica would not be',
        'Encrypt inside the guest, or the storage of the hosts, instead.',
      );
    if (disk.isShareable) throw refused('is shared with other VMs', 'Put these VMs on shared storage.');
    if (disk.isReadOnly || child(disk.element, 'transient') !== undefined)
      throw refused(
        'is read-only or transient, so its changes cannot be tracked',
        'Make it an ordinary disk.',
      );
    if (disk.format !== format)
      throw refused(
        `is ${disk.format}, and only qcow2 tracks changes`,
        `Shut the VM down, convert ${path} with "qemu-img convert -O qcow2", and enter the new file and its type with "virsh edit".`,
      );
  }
}

/** Returns the path of the overlay that takes the writes to a disk during a move. */
export const overlayOf = (path: string): string => `${path}.minime-move`;
