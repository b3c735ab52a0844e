export interface Mountable {
  /** Name in libguestfs. */
  device: string;
  type: string;
  /** Name in the VM. */
  name: string;
  /** libguestfs does not count it as a file system, as with a partition of a dynamic disk of Windows. */
  mayBePart?: boolean;
}

/**
 * Parses the output of `list-filesystems`. `targets`: names of the VM's disks, in the order in which
 * libguestfs got them.
 */
export function readMountables(text: string, targets: readonly string[]): Mountable[] {
  return text.split('\n').flatMap((line) => {
    // The guest chooses the names of btrfs subvolumes, so they may contain anything.
    const [, device, type] = /^((?:btrfsvol:)?\/dev\/.+): (\S+)$/.exec(line) ?? [];
    if (device === undefined || type === undefined) return [];
    return [{ device, type, name: nameOf(device, targets) }];
  });
}

/** The libguestfs appliance calls the disks /dev/sda, /dev/sdb, …, whatever their names in the VM. */
export function nameOf(device: string, targets: readonly string[]): string {
  const [, disk = '', rest = ''] = /^(?:btrfsvol:)?\/dev\/sd([a-z]+)(.*)$/.exec(device) ?? [];
  const target = targets[indexOf(disk)];
  return target === undefined ? device.replace(/^btrfsvol:/, '') : `/dev/${target}${rest}`;
}

/** a: 0, z: 25, aa: 26 */
const indexOf = (letters: string): number =>
  Array.from(letters).reduce((sum, letter) => 26 * sum + letter.charCodeAt(0) - 96, 0) - 1;
