import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import type { BlockDevice, HostDisks } from '../../../../contract/host-api/blockDevice.ts';
import { hostPaths } from '../../../../contract/hostPaths.ts';
import { deviceNamed } from '../../../../provision/blockDevices.ts';

/** File system label of every Minime backup disk, in any cluster. */
export const BACKUP_DISK_LABEL = 'minime-bd';

const smallest = 2 ** 30;
/**
 * Persistent names that are the same on all hosts. Excluded are multipath aliases, which each host assigns
 * itself, and LVM and RAID volumes, which are not whole disks.
 */
const persistentName = /^\/dev\/disk\/by-id\/(?!dm-name-|dm-uuid-(?!mpath-)|md-|lvm-)/;

/** Disks that all of these hosts see and that are either empty or hold only Minime backups. Pure. */
export function sharedDisks(hosts: readonly HostDisks[]): SharedDisk[] {
  const [first, ...others] = hosts;
  return (first?.devices ?? []).flatMap((device): SharedDisk[] => {
    const name = device.aliases.find(
      (alias) =>
        persistentName.test(alias) &&
        others.every(({ devices }) => isSame(deviceNamed(devices, alias), device)),
    );
    if (name === undefined) return [];
    const sights = hosts.map((host) => contentOn(host, name));
    const [content] = sights;
    if (content === undefined || sights.some((sight) => sight?.holds !== content.holds)) return [];
    return [{ device: name, size: device.size, ...content }];
  });
}

const isSame = (other: BlockDevice | undefined, { size, identity }: BlockDevice): boolean =>
  other !== undefined && other.size === size && other.identity === identity;

/** Undefined if the disk is in use or holds anything else. */
function contentOn(
  { devices, vmDisks }: HostDisks,
  name: string,
): Pick<SharedDisk, 'holds' | 'uuid'> | undefined {
  const device = deviceNamed(devices, name);
  if (device === undefined || device.isPart === true || device.readOnly || device.size < smallest)
    return undefined;
  if ([device.path, ...device.aliases].some((path) => vmDisks.includes(path))) return undefined;
  const { signature, usedBy } = device;
  if (signature === undefined) return usedBy === undefined ? { holds: 'nothing' } : undefined;
  const { type, label, uuid } = signature;
  if (type !== 'xfs' || label !== BACKUP_DISK_LABEL || uuid === undefined) return undefined;
  // A host of this cluster may have it mounted already, for example after an interrupted attempt.
  const isFree = usedBy === undefined || usedBy.startsWith(`mounted on ${hostPaths.backupDisks}/`);
  return isFree ? { holds: 'backups', uuid } : undefined;
}
