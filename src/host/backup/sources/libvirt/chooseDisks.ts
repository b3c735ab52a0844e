import type { LeftOut } from '../../../../contract/backups/leftOut.ts';
import { attribute, child } from '../../../../util/xml.ts';
import type { Disk } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { excludedDisk, noDisks } from '../leftOut.ts';
import type { SourceDisk } from '../source.ts';

/** For each type of source in libvirt's schema: why no backup can hold it, or null if one can. */
export const sourceTypes: Readonly<Record<string, string | null>> = {
  file: null,
  block: null,
  network: null,
  volume: null,
  nvme: null,
  dir: 'it shows a folder of the host',
  vhostuser: 'another program serves it, past QEMU',
  vhostvdpa: 'a device of the host serves it, past QEMU',
};

/** Why a disk is in no restore point, whether its VM runs or not. */
function leftOutOf({ target, device, type }: Disk): LeftOut | undefined {
  if (device === 'cdrom' || device === 'floppy')
    return { target, kind: 'medium', why: `it is a ${device === 'cdrom' ? 'CD' : 'floppy'}` };
  const why =
    device === 'lun'
      ? 'it is a LUN that the guest writes to directly, past QEMU'
      : !/^[a-z0-9]{1,32}$/.test(target)
        ? 'its name cannot be that of a file'
        : sourceTypes[type];
  if (why === null) return undefined;
  return { target, kind: 'unsupported', why: why ?? `Minime does not know disks of the type ${type}` };
}

/** Divides the disks of a VM. Empty drives are neither. Throws if none can be backed up. Pure. */
export function chooseDisks(
  all: readonly Disk[],
  excluded: readonly string[],
): { disks: Disk[]; leftOut: LeftOut[] } {
  const present = all.filter(
    ({ source, element }) => source !== undefined || attribute(child(element, 'source'), 'fdgroup') !== '',
  );
  const leftOut = present.flatMap((disk) =>
    excluded.includes(disk.target) ? excludedDisk(disk.target) : (leftOutOf(disk) ?? []),
  );
  const disks = present.filter(({ target }) => !leftOut.some((other) => other.target === target));
  if (disks.length === 0) throw noDisks(leftOut);
  return { disks, leftOut };
}

export const sourceDiskOf = ({ target, encryption, sectorBytes }: Disk): SourceDisk => ({
  target,
  encrypted: encryption === undefined ? undefined : true,
  sectorBytes: sectorBytes === 512 ? undefined : sectorBytes,
});

/** No backup can hold back the writes of other VMs. `changing`: nor those of this one. */
export const sharedWarnings = (disks: readonly Disk[], changing: readonly Disk[] = []): string[] =>
  disks
    .filter(({ isShareable, isReadOnly }) => isShareable && !isReadOnly)
    .map(
      (disk) =>
        `${disk.target} is shared with other VMs. If ${changing.includes(disk) ? 'this or another VM' : 'one'} wrote to it during the backup, the point has only a part of that.`,
    );
