import { z } from 'zod';

/**
 * Snapshots that an admin takes of a VM. They are stored inside its disks, and include its memory if it runs.
 */

/** Restricted to characters that are valid in file names and QEMU IDs, where it is used. */
export const snapshotNameSchema = z
  .string()
  .max(80)
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, 'Use letters, digits, dots, hyphens and underscores.');

export const vmSnapshotSchema = z.object({
  name: z.string(),
  description: z.string(),
  /** Unix milliseconds. */
  at: z.number(),
  /** True if the VM continues from the saved moment after a revert. False if it is then off. */
  hasMemory: z.boolean(),
  /** True if this is the snapshot that the VM last took or reverted to. */
  isCurrent: z.boolean(),
});
export type VmSnapshot = z.infer<typeof vmSnapshotSchema>;

/** Where a bitmap tracks the changes of a VM for backups or a replica: in its qcow2 images, or in QEMU's memory. */
const trackingPlaceSchema = z.enum(['images', 'memory']);
export type TrackingPlace = z.infer<typeof trackingPlaceSchema>;

export const vmSnapshotsSchema = z.object({
  snapshots: z.array(vmSnapshotSchema),
  /** Absent if the host does not tell. */
  trackedIn: z.array(trackingPlaceSchema).optional(),
});

export const snapshotChangeSchema = z.discriminatedUnion('what', [
  z.object({ what: z.literal('take'), name: snapshotNameSchema, description: z.string().max(500) }),
  /** Destructive: everything that the VM has written since is lost. */
  z.object({ what: z.literal('revert'), name: z.string() }),
  z.object({ what: z.literal('delete'), name: z.string() }),
]);
export type SnapshotChange = z.infer<typeof snapshotChangeSchema>;
