import { isOtherStorage, type LeftOut, leftOutText } from '../../../../contract/backups/leftOut.ts';
import type { Unreadable, Volume } from '../../../../contract/backups/pointFiles.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { compareNames } from '../../../../util/words.ts';
import type { Guestfish } from './guestfish.ts';
import { failed } from './guestfishWords.ts';
import { whyClosed } from './unreadable.ts';
import { type Mountable, nameOf, readMountables } from './volumeNames.ts';

type Asked = Pick<Guestfish, 'run' | 'hasDiskError' | 'firstDiskError'>;

/** Empty if libguestfs cannot say it of this guest. A restore point that cannot be read is an error. */
const ask = (guestfish: Asked, ...command: string[]): Promise<string> =>
  guestfish.run(command).then(
    (text) => text.trim(),
    (error: unknown) => {
      if (guestfish.hasDiskError || toErrorInfo(error).kind !== 'tool-failed') throw error;
      return '';
    },
  );

/** All that can hold a file system. `list-filesystems` leaves out what it cannot open, such as BitLocker and ZFS. */
async function devicesOf(guestfish: Asked): Promise<string[]> {
  const lists = [await guestfish.run(['list-devices']), await guestfish.run(['list-partitions'])];
  for (const command of ['list-md-devices', 'lvs']) lists.push(await ask(guestfish, command));
  const all = [
    ...new Set(lists.flatMap((list) => list.split('\n')).filter((line) => line.startsWith('/dev/'))),
  ];
  // A disk with partitions is nothing but these.
  const divided = new Set(all.map((one) => /^\/dev\/(?:sd[a-z]+(?=\d+$)|md\d+(?=p\d+$))/.exec(one)?.[0]));
  return all.filter((one) => !divided.has(one));
}

async function describe(guestfish: Asked, { device, type, name }: Mountable): Promise<Volume> {
  const label = type === 'unknown' ? '' : await ask(guestfish, 'vfs-label', device);
  const size = device.startsWith('/')
    ? Number(await ask(guestfish, 'blockdev-getsize64', device))
    : undefined;
  const unread = guestfish.firstDiskError;
  const unreadable = whyClosed(type, size, unread === undefined ? undefined : failed('', unread).info);
  return {
    ...{ name, type, label, canOpen: unreadable === undefined },
    ...(size === undefined ? {} : { size }),
    ...(unreadable === undefined ? {} : { unreadable }),
  };
}

function absent(disk: LeftOut): Volume {
  const unreadable: Unreadable = { cause: `The restore point does not have this disk: ${leftOutText(disk)}` };
  return { name: `/dev/${disk.target}`, type: 'unknown', label: '', canOpen: false, unreadable };
}

/**
 * Every partition, disk and logical volume of the VM, whether it can be opened or not. `targets`: the names of its
 * disks, in the order in which libguestfs got them.
 */
export async function findVolumes(
  guestfish: Asked,
  targets: readonly string[],
  leftOut: readonly LeftOut[] = [],
): Promise<{ volumes: Volume[]; mountables: Mountable[] }> {
  // It mounts each btrfs to find its subvolumes, and fails as a whole if one is damaged.
  const mountables = readMountables(await ask(guestfish, 'list-filesystems'), targets);
  for (const device of await devicesOf(guestfish)) {
    if (mountables.some((one) => one.device === device)) continue;
    const type = (await ask(guestfish, 'vfs-type', device)) || 'unknown';
    mountables.push({ device, type, name: nameOf(device, targets), mayBePart: true });
  }
  const volumes = leftOut.filter((one) => one.kind !== 'medium' && !isOtherStorage(one.target)).map(absent);
  for (const each of mountables) volumes.push(await describe(guestfish, each));
  if (guestfish.firstDiskError !== undefined && !volumes.some(({ canOpen }) => canOpen))
    throw failed('', guestfish.firstDiskError);
  // Scripts take the first of the list for one that has files.
  volumes.sort(
    (a, b) => Number(b.canOpen) - Number(a.canOpen) || (a.canOpen ? 0 : compareNames(a.name, b.name)),
  );
  return { volumes, mountables };
}
