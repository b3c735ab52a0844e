import { z } from 'zod';

/** An NFS mount, as /proc/self/mountstats shows it. */
export const nfsMountSchema = z.object({
  /** What is mounted: "nas:/export/vms". */
  source: z.string(),
  /** The mount point. */
  folder: z.string(),
  /** "3", "4.2". */
  version: z.string(),
  /** The options in force. */
  options: z.string(),
  /** Version 4: the seconds for which the server keeps the locks of a host that has died. */
  leaseS: z.number().optional(),
});

/** What became of a lock that one host took in a shared folder, as QEMU does on an image. */
export const folderLocksSchema = z.object({
  /** The shared folder. */
  folder: z.string(),
  /** Absent if it is on another kind of storage. */
  nfs: nfsMountSchema.optional(),
  /** Hosts that saw the lock. */
  seenBy: z.array(z.string()),
  /** Hosts that did not. Those in neither list could not be asked. */
  notSeenBy: z.array(z.string()),
});

export type NfsMount = z.infer<typeof nfsMountSchema>;
export type FolderLocks = z.infer<typeof folderLocksSchema>;

/** Before version 4, NFS has no lease: a lock ends only when its host has booted. */
export const locksNeverEnd = ({ nfs, seenBy }: FolderLocks): boolean =>
  nfs !== undefined && Number.parseInt(nfs.version, 10) < 4 && seenBy.length > 0;

/** The longest time for which the locks of a dead host keep its VMs from starting, in seconds. 0 if they do not. */
export const leaseOf = (folders: readonly FolderLocks[]): number =>
  Math.max(0, ...folders.map(({ nfs, seenBy }) => (seenBy.length === 0 ? 0 : (nfs?.leaseS ?? 0))));

export const shorterLease =
  'To shorten that on a Linux server, set lease-time and grace-time in the section [nfsd] of /etc/nfs.conf, for example to 20, and restart nfs-server.';
