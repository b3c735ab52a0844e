import { z } from 'zod';
import { hostPaths } from '../hostPaths.ts';

/**
 * A backup disk holds a repository. All hosts see the disk, but only one mounts it at a time. Pacemaker
 * mounts it on another host once the previous one was fenced. The place of such a repository is written
 * `disk://NAME`.
 */

const scheme = 'disk://';

/** Prefix of the ID of its Pacemaker resource. */
export const backupDiskIdPrefix = 'backup-disk-';

/** Also the rest of the resource ID, and the name of the folder where the disk is mounted. */
export const backupDiskNameSchema = z
  .string()
  .trim()
  .regex(/^[a-z0-9-]{1,32}$/, 'Use lower-case letters, digits and hyphens, 32 at most.');

export const isDiskPlace = (place: string): boolean => place.startsWith(scheme);

export const formatDiskPlace = (name: string): string => `${scheme}${name}`;

/** Returns the name in `disk://NAME`. Undefined if the text is another kind of place. */
export function parseDiskPlace(place: string): string | undefined {
  const name = place.slice(scheme.length);
  return isDiskPlace(place) && /^[a-z0-9-]{1,32}$/.test(name) ? name : undefined;
}

/** Mount point of a backup disk, on the host that holds it. */
export const backupDiskFolder = (name: string): string => `${hostPaths.backupDisks}/${name}`;

/**
 * Returns the folder that contains the images of a place while it is mounted. A place that is a folder is
 * returned as it is.
 */
export function folderOfPlace(place: string): string {
  const name = parseDiskPlace(place);
  return name === undefined ? place : backupDiskFolder(name);
}

/** UUID of a file system, as blkid prints it. */
const fileSystemUuidSchema = z.string().regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);

export const backupDiskSpecSchema = z.object({ name: backupDiskNameSchema, uuid: fileSystemUuidSchema });
export type BackupDiskSpec = z.infer<typeof backupDiskSpecSchema>;

export const backupDiskSchema = z.object({
  /** The NAME of `disk://NAME`. */
  name: z.string(),
  /** UUID of its file system. */
  uuid: z.string(),
  /** The host that has it mounted. */
  on: z.string().nullable(),
  /** State of its Pacemaker resource. */
  state: z.enum(['started', 'stopped', 'failed', 'unknown']),
  /** The host on which mounting or unmounting failed, and why. */
  failure: z.string().optional(),
});
export type BackupDisk = z.infer<typeof backupDiskSchema>;

/** The exact command that a host runs on the host that holds a disk. */
export const serveDiskCommand = (name: string): string => `vmcl backup serve ${formatDiskPlace(name)}`;

/** Returns the name of the disk that this command asks for. Undefined if it is another command. */
export function diskOfCommand(command: string): string | undefined {
  const name = parseDiskPlace(command.split(' ').at(-1) ?? '');
  return name !== undefined && command === serveDiskCommand(name) ? name : undefined;
}

export const sharedDiskSchema = z.object({
  /** Path under /dev/disk/by-id, which is the same on all hosts. */
  device: z.string(),
  size: z.number(),
  /** `backups`: Minime formatted the disk, for this cluster or another one. */
  holds: z.enum(['nothing', 'backups']),
  /** UUID of its file system. */
  uuid: z.string().optional(),
  /** Name of the backup disk. Absent unless this cluster already uses it. */
  name: z.string().optional(),
});
export type SharedDisk = z.infer<typeof sharedDiskSchema>;
