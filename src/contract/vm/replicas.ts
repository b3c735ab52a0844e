import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { folderSchema } from '../folder.ts';
import { vmUuidSchema } from './vm.ts';

/*
 * A replica is a VM's local disks, kept off-line by another host, from which a failover starts the VM. This
 * file has what consoles and hosts exchange about replicas, in four parts: the settings, the status that a
 * host reports, texts about losses, and the start from a replica.
 *
 * The comments of most fields are also the text of `docs/reference/status.md`.
 */

const host = z.string().max(200);
const dayS = 86_400;

// 1. Settings

export const shortestIntervalS = 10;

/** An admin's settings for the replica of one VM on KVM. */
export const replicaWishSchema = z.object({
  /** Name of the VM when this was set. */
  name: z.string().max(1000),
  /** Seconds from one pass to the next. */
  intervalS: z
    .number()
    .int()
    .min(shortestIntervalS, 'The interval is at least 10 s.')
    .max(dayS, 'The interval is at most a day.'),
  /** A failover that would lose more seconds waits for an admin. */
  mostLossS: z
    .number()
    .int()
    .min(1)
    .max(30 * dayS, 'The loss limit is at most 30 days.'),
  /** The host that is to keep the replica, unless the VM runs there. If absent, Minime chooses. */
  peer: host.optional(),
});
export type ReplicaWish = z.infer<typeof replicaWishSchema>;

/** The shortest interval on ESXi is longer, because each pass takes a snapshot there. */
export const shortestVmwareIntervalS = 300;

/** An admin's settings for the replica of one VM on ESXi. */
export const vmwareWishSchema = replicaWishSchema.extend({
  /** Seconds from one pass to the next. */
  intervalS: replicaWishSchema.shape.intervalS.min(
    shortestVmwareIntervalS,
    'On ESXi, the interval is at least 5 min: each pass is a snapshot.',
  ),
  /** Set if `peer` is a Linux host: the folder for its disks there. */
  folder: folderSchema.optional(),
});
export type VmwareWish = z.infer<typeof vmwareWishSchema>;

/** Returns the default loss limit for an interval, in seconds. */
export const usualLossS = (intervalS: number): number => Math.max(300, 3 * intervalS);
/**
 * Returns the lowest loss limit that is allowed for an interval, in seconds. The loss counts until the
 * fencing is confirmed, which may take a minute.
 */
export const leastLossS = (intervalS: number): number => intervalS + 60;

/** The most clones of one VM that its origin lists. */
export const mostClones = 50;

/** A clone on ESXi keeps the UUID of its original. An origin says which of those VMs is replicated. */
export const replicaOriginSchema = z.object({
  /** Path of the `.vmx` of the VM that is replicated. */
  vmx: z.string(),
  /** Paths of its clones: other VMs with this UUID, seen beside it or while its datastore was lost. */
  clones: z.array(z.string()).max(mostClones),
});
export type ReplicaOrigin = z.infer<typeof replicaOriginSchema>;

/** The settings of all replicas in a cluster. */
export const replicaSettingsSchema = z.object({
  /** The replicated VMs, by UUID. */
  vms: z.record(vmUuidSchema, replicaWishSchema),
  /** The replicated VMs on ESXi, by UUID. An entry has no effect while its VM is on KVM. */
  vmware: z.record(vmUuidSchema, vmwareWishSchema).optional(),
  /** Which VM on ESXi is the original among those with one UUID, as the keeper has found. By UUID. */
  origins: z.record(vmUuidSchema, replicaOriginSchema).optional(),
  /** MiB per second that each host may send. 0 means no limit. */
  limit: z.number().int().min(0).max(100_000),
});
export type ReplicaSettings = z.infer<typeof replicaSettingsSchema>;

/**
 * The settings of a cluster that has stored none. The limit is about two thirds of a gigabit, so that
 * heartbeats on the same network get through.
 */
export const noReplicas: ReplicaSettings = { vms: {}, limit: 80 };

/** Returns the settings of one VM's replica. `from` is set only for a VM on ESXi. */
export const wishFor = (
  { vms, vmware = {} }: ReplicaSettings,
  { uuid, from }: Pick<SentReplica, 'uuid' | 'from'>,
): VmwareWish | undefined => (from === undefined ? vms : vmware)[uuid];

/** An admin's request to change the settings. Whatever it does not name stays as it is. */
export const replicaChangeSchema = z.object({
  /** Null ends the replication of that VM, and deletes its replica. */
  vms: z.record(vmUuidSchema, replicaWishSchema.nullable()),
  vmware: z.record(vmUuidSchema, vmwareWishSchema.nullable()).optional(),
  limit: replicaSettingsSchema.shape.limit.optional(),
});
export type ReplicaChange = z.infer<typeof replicaChangeSchema>;

/** The command that a sender asks the sshd of its peer to run. */
export const receiverCommand = 'vmcl replica receive';

// 2. The status that a host reports

const namedVm = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
});

/** What a sender reports about one VM that it replicates. */
export const sentReplicaSchema = namedVm.extend({
  /** The ESXi host that has the VM, if one does. */
  from: host.optional(),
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
  /** Set while the VM's own disks are missing, take no writes, or are older than its replica. */
  diskFault: errorInfoSchema.optional(),
  /** Set if `error` concerns only the copying to a new host, while the replica on `peer` is kept up to date. */
  isRenewed: z.literal(true).optional(),
  /** Seconds since the VM last wrote here. Set while it is off, and may have failed over to another host. */
  uncheckedS: z.number().optional(),
  /** What the last pass could not do as usual, in sentences. */
  warnings: z.array(z.string()).optional(),
  /** Bytes that were sent for this VM since the sender started. */
  sent: z.number(),
});
export type SentReplica = z.infer<typeof sentReplicaSchema>;

/** What a receiver reports about one replica that it stores. */
export const heldReplicaSchema = namedVm.extend({
  /** The host that has the VM. */
  from: host,
  /** Set if `from` is an ESXi host. */
  ofVmware: z.literal(true).optional(),
  /** Path of the VM's `.vmx` on that ESXi host. */
  vmx: z.string().optional(),
  /** Seconds of writes that a start from it would lose, at most. Absent if it cannot start. */
  lossS: z.number().optional(),
  /** The loss in seconds for a whole replica of an earlier generation, which only an admin can start. */
  earlierLossS: z.number().optional(),
  /** When the VM had this state, in Unix milliseconds. */
  at: z.number().optional(),
  /** Why no failover would start this replica. The text is a clause that follows a colon. */
  obstacle: z.string().optional(),
});
export type HeldReplica = z.infer<typeof heldReplicaSchema>;

/** The replica of a VM on ESXi, as a failover would find it. */
export const vmwareReplicaSchema = z.object({
  /** A failover that would lose more seconds waits for an admin. */
  mostLossS: z.number(),
  /** The host that keeps the replica. Absent while no replica could start. */
  host: host.optional(),
  /** Set if `host` is a Linux host. */
  onKvm: z.literal(true).optional(),
  /** Seconds of writes that a start from it would lose, at most. */
  lossS: z.number().optional(),
  /** When the VM had this state, in Unix milliseconds. Present once its host is confirmed to be off. */
  at: z.number().optional(),
  /** Set once the VM's host is confirmed to be off. */
  isFenced: z.literal(true).optional(),
});
export type VmwareReplica = z.infer<typeof vmwareReplicaSchema>;

/** True if the replica could start, and would lose no more than its limit allows. */
export const isWithinLimit = (
  replica: VmwareReplica | undefined,
): replica is VmwareReplica & { host: string; lossS: number } =>
  replica?.lossS !== undefined && replica.lossS <= replica.mostLossS;

/** One set of disks that a VM had on this host before a failover. */
export const oldDisksSchema = namedVm.extend({
  /** Paths of the disk files. */
  files: z.array(z.string()),
  /** When they are deleted, in Unix milliseconds. */
  until: z.number(),
  /** Why the files are kept beyond that time. The text is a clause that follows "because". */
  keptBecause: z.string().optional(),
  /** The ID by which an admin starts the VM from these disks. Absent if their definition was not kept. */
  id: z.string().optional(),
  /** When they were last written, in Unix milliseconds. */
  at: z.number().optional(),
});

/** All that one host reports about replicas. */
export const replicasSectionSchema = z.object({
  /** Name of this host in the cluster. */
  host,
  /** The replica settings of the whole cluster. */
  settings: replicaSettingsSchema,
  /** The replicated VMs of this host. */
  sent: z.array(sentReplicaSchema),
  /** The replicas that this host keeps for other hosts. */
  held: z.array(heldReplicaSchema),
  /** Disks from before a failover. They still have the writes that the failover has lost. */
  old: z.array(oldDisksSchema),
  /** The replicas of the VMs on ESXi, by UUID. Only the host that looks after VMware reports them. */
  onEsxi: z.record(z.string(), vmwareReplicaSchema).optional(),
});
export type ReplicasSection = z.infer<typeof replicasSectionSchema>;

// 3. Texts about losses

const hasWorkingDisks = (uuid: string, sections: readonly ReplicasSection[]): boolean =>
  sections.some(({ sent }) => sent.some((each) => each.uuid === uuid && each.diskFault === undefined));

/**
 * Tells an admin what is lost if the old disks of a VM are deleted. `sections` come from the hosts that
 * answer.
 */
export function lossOfOldDisks(
  { uuid, name }: z.infer<typeof namedVm>,
  sections: readonly ReplicasSection[],
): string {
  const isReplicated = sections.some(({ settings }) => uuid in settings.vms);
  const hasReplica = sections.some(({ held }) =>
    held.some((each) => each.uuid === uuid && each.lossS !== undefined),
  );
  return isReplicated && !hasReplica && !hasWorkingDisks(uuid, sections)
    ? `No host that answers has working disks or a replica of ${name}. Apart from backups, its old disks are all that is left of it.`
    : 'Only these files have the writes that the failover has lost, and the VM can no longer start from them.';
}

/** Tells an admin what is lost if the replica of a VM is deleted. `sections` are as in `lossOfOldDisks`. */
export const lossOfReplica = (
  { uuid, name }: z.infer<typeof namedVm>,
  sections: readonly ReplicasSection[],
): string =>
  hasWorkingDisks(uuid, sections)
    ? `${name} is not touched, but stays down if its host fails.`
    : `No host that answers has working disks of ${name}. Apart from backups, its replica is all that is left of it.`;

/**
 * Words a loss in seconds, minutes, hours or days. The figure is rounded up, so that a loss is never shown as
 * less than it is.
 */
export function lossInWords(seconds: number): string {
  if (seconds <= 119) return `${Math.ceil(seconds)} s`;
  if (seconds <= 119 * 60) return `${Math.ceil(seconds / 60)} min`;
  if (seconds <= 2 * dayS) return `${Math.ceil(seconds / 3600)} h`;
  return `${Math.ceil(seconds / dayS)} days`;
}

// 4. The start from a replica

/**
 * An admin's request to start a VM from its replica. `acceptedS` is the loss that the admin has seen and
 * accepted, in seconds. Without it, the host only reports the loss, and starts nothing.
 */
export const replicaStartSchema = z.object({
  uuid: vmUuidSchema,
  acceptedS: z.number().optional(),
  /** Starts the old disks with this ID, instead of the replica. */
  oldDisks: z.string().max(100).optional(),
});
/** The host's answer to such a request: the seconds of writes that the start loses. */
export const replicaLossSchema = z.object({ lossS: z.number(), warning: z.string().optional() });

/** The keeper's consent that the replica of a VM on ESXi starts. */
export const replicaPermitSchema = z.object({
  /** When its host was confirmed to be off, in Unix milliseconds. */
  fencedAt: z.number(),
  /**
   * The loss in seconds as the keeper has calculated it. The host of the replica counts at least this much:
   * `fencedAt` is a reading of the keeper's clock, which may lag behind its own. Release 0.4.1 omits it.
   */
  leastLossS: z.number().optional(),
  /** The seconds of writes that the start may lose. */
  allowedS: z.number(),
});
export type ReplicaPermit = z.infer<typeof replicaPermitSchema>;

/**
 * These words end the reason of a start that was refused for its loss. Hosts pass reasons on as text, so a
 * failover recognises such a refusal by them.
 */
export const notAcceptedWords = 'which no admin has accepted';
