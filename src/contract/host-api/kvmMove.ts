import { z } from 'zod';
import { folderSchema } from '../backups/backup.ts';
import { bootReportSchema } from '../backups/backupWork.ts';
import { errorInfoSchema } from '../errors.ts';
import { vmUuidSchema } from '../vm/vm.ts';

/**
 * | phase | who works | what |
 * |---|---|---|
 * | `copying` | keeper | backs the VM up while it runs, and test-boots it |
 * | `ready` | nobody | waits for the admin's word |
 * | `switching` | keeper | shuts it down, backs up the last changes, unregisters it |
 * | `starting` | `to` | starts it from that restore point |
 * | `moved` | nobody | it is on KVM, and its old files are the way back |
 * | `stopping` | the host that has it | shuts it down, and removes it from KVM |
 * | `returning` | keeper | registers and starts the old VM |
 * | `failed` | nobody | it is on VMware as before |
 */
export const movePhases = [
  'copying',
  'ready',
  'switching',
  'starting',
  'moved',
  'stopping',
  'returning',
  'failed',
] as const;
export type MovePhase = (typeof movePhases)[number];

/** Where VMs go. */
export const moveTargetSchema = z.object({
  /** The Linux host that starts it. */
  to: z.string().max(200),
  /** For its disks. */
  folder: folderSchema,
  /** Name of the backup repository that it is copied through. */
  repository: z.string().max(200),
});

/** The move of one VM from VMware to KVM. */
export const kvmMoveSchema = moveTargetSchema.extend({
  /** UUID of the VM. */
  uuid: vmUuidSchema,
  /** Name of the VM. */
  name: z.string(),
  /** The VMware host that it comes from. */
  from: z.string(),
  /** Its `.vmx` there. */
  vmx: z.string(),
  /** How far it is. */
  phase: z.enum(movePhases),
  /** When that phase began, in Unix milliseconds. */
  since: z.number(),
  /** The admin who last decided something. */
  by: z.string().optional(),
  /** The result of its test boot. */
  boot: bootReportSchema.optional(),
  /** What the admin should know before the switch, in sentences. */
  notes: z.array(z.string()).optional(),
  /** Expected downtime beyond the guest's own shutdown and boot, in seconds. */
  forecastS: z.number().optional(),
  /** The admin allows its power to be cut if the guest does not shut down. */
  force: z.boolean().optional(),
  /** How it was on VMware when the switch began. */
  was: z.object({ running: z.boolean(), autostart: z.boolean() }).optional(),
  /** When it was found off, in Unix milliseconds. */
  offAt: z.number().optional(),
  /** The restore point that it starts from. */
  point: z.string().optional(),
  /** Set if its host has failed. If it does not start on KVM, the failover decides where it goes. */
  failover: z.literal(true).optional(),
  /** Set by `to` before it creates the VM. From then on the VM may have run there. */
  claimed: z.literal(true).optional(),
  /** Seconds from `offAt` to its start on KVM. */
  downtimeS: z.number().optional(),
  /** Why it has failed. */
  error: errorInfoSchema.optional(),
  /** Why its phase does not end. The VM may be down meanwhile. */
  stuck: errorInfoSchema.optional(),
});
export type KvmMove = z.infer<typeof kvmMoveSchema>;

/** True while VMware's copy must neither run nor be backed up. */
export const isOnKvm = ({ phase }: Pick<KvmMove, 'phase'>): boolean =>
  phase === 'starting' || phase === 'moved' || phase === 'stopping';

/** What an admin decides about moves. VMs take their turns in the order of the cluster's priorities, then of `uuids`. */
export const moveOrderSchema = z.intersection(
  z.object({ uuids: z.array(vmUuidSchema).min(1).max(500) }),
  z.discriminatedUnion('kind', [
    moveTargetSchema.extend({ kind: z.literal('prepare') }),
    z.object({ kind: z.literal('switch'), force: z.boolean().optional() }),
    /** Before the VM is on KVM: it stays on VMware, and is started again if it was shut down. */
    z.object({ kind: z.literal('cancel') }),
    /** Loses what it has written on KVM. */
    z.object({ kind: z.literal('go-back') }),
    /** Drops a move that has ended from the list. */
    z.object({ kind: z.literal('forget') }),
  ]),
);
export type MoveOrder = z.infer<typeof moveOrderSchema>;
