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
  const found: Mountable[] = [];
  let partition = '';
  for (const line of text.split('\n')) {
    // The guest chooses the names of btrfs subvolumes, so they may contain anything.
    const [, written, type] = /^((?:btrfsvol:)?\/dev\/.+): (\S+)$/.exec(line) ?? [];
    if (written === undefined || type === undefined) continue;
    if (written.startsWith('/')) partition = type === 'btrfs' ? written : '';
    const device = onPartition(written, partition);
    found.push({ device, type, name: nameOf(device, targets) });
  }
  return found;
}

/**
 * The kernel of the appliance finds the disks in any order. libguestfs corrects their letters in all that it takes and
 * prints, except in the subvolumes that it lists after their partition.
 */
function onPartition(device: string, partition: string): string {
  if (!/^\/dev\/sd[a-z]+\d*$/.test(partition)) return device;
  return device.replace(/^btrfsvol:\/dev\/sd[a-z]+\d*(?=\/)/, `btrfsvol:${partition}`);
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
