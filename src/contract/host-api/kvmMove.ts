import { z } from 'zod';
import { folderSchema } from '../backups/backup.ts';
import { bootReportSchema } from '../backups/backupWork.ts';
import { errorInfoSchema } from '../errors.ts';
import { replicaPermitSchema } from '../vm/replicas.ts';
import { vmUuidSchema } from '../vm/vm.ts';

/**
 * | phase | who works | what |
 * |---|---|---|
 * | `copying` | keeper | backs the VM up while it runs, and test-boots it |
 * | `ready` | nobody | waits for the admin's word |
 * | `switching` | keeper | shuts it down, backs up the last changes, unregisters it |
 * | `starting` | `to` | starts it from that restore point |
 * | `moved` | keeper | it is on KVM. Its old files are compared once, and are the way back |
 * | `stopping` | the host that has it | shuts it down on KVM; undefines it if it has never run there |
 * | `returning` | keeper | registers and starts the old VM |
 * | `failed` | nobody | its files on VMware are the VM, as before |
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

/**
 * The steps of *Go back*. They are no phases, since earlier releases must still read the list of moves.
 *
 * | step | phase | what |
 * |---|---|---|
 * | `check` | `stopping` | the keeper looks for the old files |
 * | `stop` | `stopping` | the VM shuts down on KVM, and stays defined |
 * | `register` | `returning` | the old files become the VM |
 * | `start` | `returning` | the old VM may run from now on |
 * | `remove` | `returning` | it runs, so KVM undefines its copy |
 * | `undo` | `stopping` | the old VM has not run, and the copy on KVM starts again |
 */
const backSteps = ['check', 'stop', 'register', 'start', 'remove', 'undo'] as const;
export type BackStep = (typeof backSteps)[number];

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
  /** Before the shutdown: the restore point with which `to` is asked to preview its restore. */
  rehearse: z.string().optional(),
  /** Set if it ran without Tools when the switch was ordered: the admin shuts it down, perhaps before the switch waits for that. */
  ranWithoutTools: z.literal(true).optional(),
  /** How it was on VMware when the switch began. */
  was: z.object({ running: z.boolean(), autostart: z.boolean() }).optional(),
  /** When it was found off, in Unix milliseconds. */
  offAt: z.number().optional(),
  /** The restore point that it starts from. */
  point: z.string().optional(),
  /** Set if its host has failed. If it does not start on KVM, the failover decides where it goes. */
  failover: z.literal(true).optional(),
  /** Set if it starts from its replica on `to`, and needs no repository. */
  replica: replicaPermitSchema.optional(),
  /** Set by `to` before it creates the VM. From then on the VM may have run there. */
  claimed: z.literal(true).optional(),
  /** Set with `claimed` by a host that writes the record of copies before it creates the VM. Release 0.3.0 does not. */
  recordsCopy: z.literal(true).optional(),
  /** Seconds from `offAt` to its start on KVM. */
  downtimeS: z.number().optional(),
  /** Set if its disks were compared whole while it was copied, and change tracking had missed nothing. */
  trackingChecked: z.literal(true).optional(),
  /** Of its old files with `point`, after the switch. Absent after a failover, or a switch by release 0.3.0. */
  comparison: z
    .object({
      /** Only after `same` do the old files hold nothing that KVM has not got. */
      outcome: z.enum(['pending', 'same', 'differs', 'unknown']),
      /** What differs, or why that is unknown. */
      text: z.string().optional(),
    })
    .optional(),
  /** Set once an admin has chosen *Go back*. */
  back: z
    .object({
      /** How far that is. */
      step: z.enum(backSteps),
      /** ID of its copy on KVM, as in the record of copies. */
      copy: z.string(),
      /** Whether that copy is to run again if the old one does not. Recorded before its shutdown. */
      running: z.boolean().optional(),
    })
    .optional(),
  /** Set if *Go back* has switched its autostart on KVM off. */
  kvmAutostart: z.literal(true).optional(),
  /** Set if it has failed to return to `from`, and the VM may still be unregistered. */
  toRegister: z.literal(true).optional(),
  /** Why it has failed. */
  error: errorInfoSchema.optional(),
  /** Why its phase does not end. The VM may be down meanwhile. */
  stuck: errorInfoSchema.optional(),
});
export type KvmMove = z.infer<typeof kvmMoveSchema>;

/** True while VMware's copy must neither run nor be backed up. */
export const isOnKvm = ({ phase }: Pick<KvmMove, 'phase'>): boolean =>
  phase === 'starting' || phase === 'moved' || phase === 'stopping';

/** True while the VM may be down because of its move, which then decides where it starts. */
export const isInTransit = ({ phase, was }: Pick<KvmMove, 'phase' | 'was'>): boolean =>
  phase === 'switching' ? was !== undefined : ['starting', 'stopping', 'returning'].includes(phase);

/** What an admin decides about moves. VMs take their turns in the order of the cluster's priorities, then of `uuids`. */
export const moveCommandSchema = z.intersection(
  z.object({ uuids: z.array(vmUuidSchema).min(1).max(500) }),
  z.discriminatedUnion('kind', [
    moveTargetSchema.extend({ kind: z.literal('prepare') }),
    z.object({ kind: z.literal('switch'), force: z.boolean().optional() }),
    /** Before the VM is on KVM: it stays on VMware, and is started again if it was shut down. During *Go back*: it stays on KVM. */
    z.object({ kind: z.literal('cancel') }),
    /** Loses what it has written on KVM. */
    z.object({ kind: z.literal('go-back') }),
    /** Drops a move that has ended, or is stuck, from the list. */
    z.object({ kind: z.literal('forget') }),
  ]),
);
export type MoveCommand = z.infer<typeof moveCommandSchema>;
export type MoveDecision = Exclude<MoveCommand['kind'], 'prepare'>;

/** What an admin can decide about a move now. One that is stuck always has an exit. */
export function decisionsFor({ phase, stuck, back }: KvmMove): MoveDecision[] {
  const isStuck = stuck !== undefined;
  switch (phase) {
    case 'copying':
      return ['cancel'];
    case 'ready':
      return ['switch', 'cancel'];
    case 'switching':
      return isStuck ? ['switch', 'cancel'] : ['cancel'];
    case 'starting':
      return isStuck ? ['go-back', 'forget'] : [];
    case 'moved':
      return ['go-back', 'forget'];
    case 'stopping':
    case 'returning':
      if (back?.step === 'check' || back?.step === 'stop') return ['cancel'];
      return isStuck ? ['forget'] : [];
    case 'failed':
      return ['forget'];
  }
}

/** Whether the old files of a VM that is on KVM can be deleted. */
export const oldFilesText = ({ comparison, failover }: KvmMove): string =>
  failover === true
    ? 'Keep its old files until you have checked its data.'
    : {
        pending: 'Keep its old files: they have not been compared yet.',
        same: 'Its old files match what was moved. You need them only to go back.',
        differs: 'Keep its old files: they hold data that it lacks on KVM.',
        unknown: "Its old files were not compared. Check the guest's data before you delete them.",
      }[comparison?.outcome ?? 'unknown'];
