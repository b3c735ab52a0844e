import { z } from 'zod';

const deathSchema = z.object({
  /** `hung`: it neither answers nor uses its disks nor sends. `panic`: it has reported one. */
  why: z.enum(['hung', 'panic']).catch('hung'),
  /** When its host found that, in Unix milliseconds. */
  at: z.number(),
  /** True if the call `vm.lastScreen` has a picture of its screen at that time. */
  hasPicture: z.boolean(),
  /** Set if its host cannot read one of its disks, as on Ceph, so the guest may only wait for its storage. */
  mayWaitForStorage: z.literal(true).optional(),
});
export type GuestDeath = z.infer<typeof deathSchema>;

/** Whether a host would notice that the guest of a running VM hangs, and what it has noticed. */
export const guestWatchSchema = z.object({
  /**
   * `watched`, or why it is not. `no-agent`: the VM has no channel for a guest agent. `no-answer`: its agent
   * has not answered in this run. `paused`, `moving`, `backed-up` and `storage` last only as long as the pause,
   * the migration or snapshot, the backup, and the silence of its storage.
   */
  state: z
    .enum(['watched', 'no-agent', 'no-answer', 'paused', 'moving', 'backed-up', 'storage', 'unknown'])
    .catch('unknown'),
  /** Set while the guest is dead. */
  dead: deathSchema.optional(),
  /** Why the VM is not restarted although its rule says so, as a sentence. */
  notRestarted: z.string().optional(),
  /** The last time that it was dead on this host, since the host booted. */
  last: deathSchema.optional(),
});
export type GuestWatch = z.infer<typeof guestWatchSchema>;

/** A picture of a guest's screen is dropped if its PNG is larger. */
export const largestScreenBytes = 3 * 1024 * 1024;

export const lastScreenSchema = z.object({
  /** A PNG in base64. */
  png: z.base64().max((largestScreenBytes / 3) * 4),
});
