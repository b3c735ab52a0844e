import { z } from 'zod';

const disk = z.string().max(100);

export const devicePathSchema = z
  .string()
  .trim()
  .max(500)
  .regex(/^\/dev\/[^\0\n]+$/, 'Enter the path of a block device, e.g. /dev/vg0/mail-new.');

/** Where a disk is restored to instead of a file in a folder. */
export const diskPlaceSchema = z.union([
  /** A block device that nothing uses. All that it holds is overwritten. */
  z.object({ disk, device: devicePathSchema }),
  /** A new volume in a storage pool of libvirt. Without `disk`, it is for all disks that have no other place. */
  z.object({ disk: disk.optional(), pool: z.string().min(1).max(200) }),
]);
export type DiskPlace = z.infer<typeof diskPlaceSchema>;

/** An active storage pool in which a restore can create block devices. `free` is in bytes. */
const volumePoolSchema = z.object({ name: z.string(), type: z.string(), free: z.number() });
export type VolumePool = z.infer<typeof volumePoolSchema>;

export const volumePoolsSchema = z.object({ pools: z.array(volumePoolSchema).optional() });

/** Types of pools in which libvirt creates block devices: LVM volumes, ZFS volumes, and partitions. */
export const volumePoolTypes: readonly string[] = ['logical', 'zfs', 'disk'];
