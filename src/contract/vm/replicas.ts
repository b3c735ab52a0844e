import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { vmUuidSchema } from './vm.ts';

/* Replicas: copies of a VM's local disks on another host, from which a failover starts it. */

const host = z.string().max(200);
const day = 86_400;

export const shortestIntervalS = 10;

export const replicaWishSchema = z.object({
  /** Name of the VM when this was set. */
  name: z.string().max(1000),
  /** Seconds from one pass to the next. */
  intervalS: z
    .number()
    .int()
    .min(shortestIntervalS, 'The interval is at least 10 s.')
    .max(day, 'The interval is at most a day.'),
  /** A failover that would lose more seconds waits for an admin. */
  mostLossS: z
    .number()
    .int()
    .min(1)
    .max(30 * day, 'The loss limit is at most 30 days.'),
  /** The host that is to keep the replica, unless the VM runs there. Absent: Minime chooses. */
  peer: host.optional(),
});
export type ReplicaWish = z.infer<typeof replicaWishSchema>;

export const usualLossS = (intervalS: number): number => Math.max(300, 3 * intervalS);
/** The loss counts until the fencing is confirmed, which may take a minute. */
export const leastLossS = (intervalS: number): number => intervalS + 60;

export const replicaSettingsSchema = z.object({
  /** The replicated VMs, by UUID. */
  vms: z.record(vmUuidSchema, replicaWishSchema),
  /** MiB per second that each host may send. 0 means no limit. */
  limit: z.number().int().min(0).max(100_000),
});
export type ReplicaSettings = z.infer<typeof replicaSettingsSchema>;

/** About two thirds of a gigabit, so that heartbeats on the same network get through. */
export const noReplicas: ReplicaSettings = { vms: {}, limit: 80 };

export const replicaChangeSchema = z.object({
  /** Null ends the replication of that VM, and deletes its replica. */
  vms: z.record(vmUuidSchema, replicaWishSchema.nullable()),
  limit: replicaSettingsSchema.shape.limit.optional(),
});
export type ReplicaChange = z.infer<typeof replicaChangeSchema>;

const named = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
});

export const sentReplicaSchema = named.extend({
  /** The host that keeps its replica. */
  peer: host.optional(),
  /** Seconds of writes that a power cut would lose now. Absent while no replica could start. */
  lossS: z.number().optional(),
  /** Present while a replica is being filled or compared, before it can be brought up to date. */
  copying: z
    .object({
      /** The host that gets it. */
      to: host,
      /** The completed share, 0 to 1. */
      share: z.number(),
    })
    .optional(),
  /** Why the last pass has failed. */
  error: errorInfoSchema.optional(),
  /** Bytes that were sent for it since the sender started. */
  sent: z.number(),
});
export type SentReplica = z.infer<typeof sentReplicaSchema>;

export const heldReplicaSchema = named.extend({
  /** The host that has the VM. */
  from: host,
  /** Seconds of writes that a start from it would lose, at most. Absent if it cannot start. */
  lossS: z.number().optional(),
  /** Why no failover starts it, to follow a colon. */
  obstacle: z.string().optional(),
});
export type HeldReplica = z.infer<typeof heldReplicaSchema>;

export const oldDisksSchema = named.extend({
  /** Their files. */
  files: z.array(z.string()),
  /** When they are deleted, in Unix milliseconds. */
  until: z.number(),
});

export const replicasSectionSchema = z.object({
  /** Name of this host in the cluster. */
  host,
  /** Those of the cluster. */
  settings: replicaSettingsSchema,
  /** The replicated VMs of this host. */
  sent: z.array(sentReplicaSchema),
  /** The replicas that it keeps for other hosts. */
  held: z.array(heldReplicaSchema),
  /** Disks from before a failover, with the writes that it has lost. */
  old: z.array(oldDisksSchema),
});
export type ReplicasSection = z.infer<typeof replicasSectionSchema>;

/** Rounds up: a loss is never shown as less than it is. */
export function lossInWords(seconds: number): string {
  if (seconds <= 119) return `${Math.ceil(seconds)} s`;
  if (seconds <= 7140) return `${Math.ceil(seconds / 60)} min`;
  return seconds <= 2 * day ? `${Math.ceil(seconds / 3600)} h` : `${Math.ceil(seconds / day)} days`;
}

/** What a sender asks the sshd of its peer to run. */
export const receiverCommand = 'vmcl replica receive';

/** `acceptedS`: the loss that the admin has seen. Without it, nothing is started. */
export const replicaStartSchema = z.object({ uuid: vmUuidSchema, acceptedS: z.number().optional() });
export const replicaLossSchema = z.object({ lossS: z.number(), warning: z.string().optional() });
