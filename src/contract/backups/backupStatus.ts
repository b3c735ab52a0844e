import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { backupSettingsSchema } from './backup.ts';
import { storageEncryptionSchema } from './encryption.ts';
import { hookSchema } from './hooks.ts';
import { leftOutSchema } from './leftOut.ts';
import { pointNameSchema } from './pointPlace.ts';
import { sameDiskSchema } from './sameDisk.ts';
import { sealViewSchema, storeKindOf, vaultViewSchema } from './vault.ts';

/* The state of backups that hosts report. Times are Unix milliseconds, sizes bytes. */

const time = z.number().int().nonnegative();
const bytes = time;
const count = time;

/** Summary of a restore point, for lists. */
export const pointSummarySchema = z.object({
  /** Name of its folder, which is its time in UTC. */
  name: pointNameSchema,
  /** When it was taken. */
  at: time,
  /**
   * `clean`: the guest agent froze the file systems, or the VM was shut down. `crash`: the state after a
   * power cut.
   */
  consistency: z.enum(['clean', 'crash']),
  /** Bytes that it added to the repository. */
  stored: bytes,
  /** Higher than that of every point that its VM had in this repository when it was made. Absent up to 0.4.0. */
  number: z.number().optional(),
  /** The disks that it holds: vda, sdb, … Absent up to 0.3.0. */
  targets: z.array(z.string()).optional(),
  /** The disks among them that the hypervisor encrypts. Their images are not encrypted. Absent if there are none. */
  encrypted: z.array(z.string()).optional(),
  /** On VMware: where each disk was attached, by its name. Absent up to 0.4.0. */
  slots: z.record(z.string(), z.string()).optional(),
  /** Disks and media of the VM that it does not hold. Absent if there are none. */
  leftOut: z.array(leftOutSchema).optional(),
  /** Present for a point in a vault. */
  seal: sealViewSchema.optional(),
});
export type PointSummary = z.infer<typeof pointSummarySchema>;

/** `finish-restore` copies the disks of a VM that was started directly from its restore point. */
export const backupTaskKinds = [
  'back-up',
  'copy',
  'restore',
  'finish-restore',
  'verify',
  'test-boot',
] as const;

/** A long-running backup task of a host, requested by an admin or scheduled. */
export const backupTaskSchema = z.object({
  /** What `vmcl backup cancel` takes. */
  id: z.string(),
  /** What it does. */
  kind: z.enum(backupTaskKinds),
  /** The VM that it is about. */
  vm: z.object({ uuid: z.string(), name: z.string() }),
  /** Name of the repository. */
  repository: z.string(),
  /** True for a `restore` that imports files of VMware. `repository` is then their path. */
  isImport: z.boolean().optional(),
  /** The admin who requested it. Absent if it was scheduled. */
  by: z.string().optional(),
  /** How far it is. */
  state: z.enum(['waiting', 'running', 'done', 'failed', 'cancelled']),
  /** When it was requested or queued. */
  askedAt: time,
  /** When it began to run. */
  startedAt: time.optional(),
  /** When it ended. */
  endedAt: time.optional(),
  /** While it runs: the completed share, 0 to 1. */
  share: z.number().min(0).max(1).optional(),
  /** While it runs: the read rate in bytes per second. */
  rate: bytes.optional(),
  /** While it runs: why it does not make progress now. */
  waitsFor: z.string().optional(),
  /** The result, in one sentence. */
  result: z.string().optional(),
  /** Hooks that failed after it. They do not change its result. */
  warnings: z.array(z.string()).optional(),
  /** Why it failed. */
  error: errorInfoSchema.optional(),
});
export type BackupTask = z.infer<typeof backupTaskSchema>;

/** One VM in one job, as reported by the host that currently backs it up. */
export const vmBackupSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string(),
  /** Name of the VM. */
  name: z.string(),
  /** Name of the job. */
  job: z.string(),
  /** Name of the job's repository. */
  repository: z.string(),
  /** The repository from which restore points are copied. Absent if the VM itself is backed up. */
  from: z.string().optional(),
  /** The last good point. Absent if there is none, or if it is not known yet. */
  last: pointSummarySchema.optional(),
  /** Number of restore points. */
  points: count,
  /** Scheduled time of the backup that is due and not made yet. */
  dueSince: time.optional(),
  /** The next scheduled time. Absent while a backup is due. */
  next: time.optional(),
  /**
   * Time between the last scheduled backup and the next one, in milliseconds: the age that the last point may
   * reach.
   */
  interval: time,
  /**
   * True if the last point is older than the schedule requires, even allowing for the time that a backup may
   * wait for others.
   */
  late: z.boolean(),
  /** Failed backups since the last good one. */
  failures: count,
  /** What the last verification found wrong with the last point. */
  damage: z.string().optional(),
  /** Why the most recently tested restore point did not boot. */
  bootFailure: z.string().optional(),
  /** Names of restore points that the job would delete, but did not make: see `prunesOthers`. */
  held: z.array(pointNameSchema).optional(),
  /** The completed share, 0 to 1, of a copy to a vault that is to be continued. */
  unfinished: z.number().optional(),
  /** Why the last backup failed. */
  error: errorInfoSchema.optional(),
});
export type VmBackup = z.infer<typeof vmBackupSchema>;

/** How full a repository was at one time. */
export const repositoryUseSchema = z.object({ at: time, used: bytes });
export type RepositoryUse = z.infer<typeof repositoryUseSchema>;

/** A repository as one host sees it. */
export const repositoryViewSchema = z.object({
  /** Its name in the settings. */
  name: z.string(),
  /** Its address in the settings. */
  folder: z.string(),
  /** Present if the repository can be used. Identical on all hosts that see the same repository. */
  id: z.string().optional(),
  /** What is mounted at its folder on this host. Absent for another machine, or a disk of the cluster. */
  source: z.string().optional(),
  sameDisk: sameDiskSchema.optional(),
  /** Whether the storage below it is encrypted. Absent for a vault, which encrypts by itself. */
  encryption: storageEncryptionSchema.optional(),
  /** Size of its file system. */
  size: bytes.optional(),
  /** Free space there. */
  free: bytes.optional(),
  /** True if each point is complete by itself, false if points build on earlier ones. */
  clones: z.boolean().optional(),
  /**
   * Bytes by which it grows per day: measured, or estimated from the latest backups while it has not been
   * watched for long enough.
   */
  perDay: bytes.optional(),
  /** The most that backups add until their retention is full, if their size stays as it is. Absent if that is not known. */
  toCome: bytes.optional(),
  /** Bytes in use over time, at most once a day, oldest first. */
  use: z.array(repositoryUseSchema).optional(),
  /** Present for a vault, which has no size. */
  vault: vaultViewSchema
    .extend({
      /** Bytes in its restore points. */
      stored: bytes.optional(),
      /** When this host last compared its objects with the seals. */
      checkedAt: time.optional(),
      /** When this host last tried its lock and found no problem. Absent up to 0.4.1. */
      probedAt: time.optional(),
      /** True if the last probe of this host found a way around the lock: a host can log in to its machine, or is that machine. */
      isBypassed: z.boolean().optional(),
      /** By UUID of each USB disk that this host has seen: the time up to which it has all VMs of this host. 0 if it lacks one. */
      disks: z.record(z.string(), time).optional(),
      /** The one that was plugged in at the last look. */
      disk: z.string().optional(),
    })
    .optional(),
  /** Why this host cannot use it, or with `id`, cannot write to it. */
  error: errorInfoSchema.optional(),
});
export type RepositoryView = z.infer<typeof repositoryViewSchema>;

export const backupsSectionSchema = z.object({
  /** Number of edits of the settings. 0 if no one has edited them yet. */
  revision: count,
  /** The jobs and repositories of the cluster. */
  settings: backupSettingsSchema,
  /** When the settings were last edited. */
  editedAt: time.optional(),
  /** The admin who edited them. */
  editedBy: z.string().optional(),
  /** Each repository, as this host sees it. */
  repositories: z.array(repositoryViewSchema),
  /** VMs that this host backs up: those that run here, and those that are off and whose home this is. */
  vms: z.array(vmBackupSchema),
  /** The other VMs that this host has, by UUID: why no job can take them here. */
  passedOver: z.record(z.string(), z.string()).optional(),
  /** The last known names of the VMs that jobs choose by UUID. */
  names: z.record(z.string(), z.string()).optional(),
  /** The files in this host's folder of hooks. Absent if its release runs none. */
  hooks: z.array(hookSchema).optional(),
  /** Waiting and running tasks, and the last ones that ended, newest first. */
  tasks: z.array(backupTaskSchema),
  /** When this host has last written to its logbook of backups. Absent if its agent has not done so since its start. */
  loggedAt: time.optional(),
  /** Problems of this host's backups. */
  problems: z.array(findingSchema),
});
export type BackupsSection = z.infer<typeof backupsSectionSchema>;

/** USB disks are safe only while they are away. That is no problem until a copy is late. */
export const isUnplugged = ({ vault, error }: RepositoryView): boolean =>
  storeKindOf(vault?.address ?? '') === 'usb' && error?.kind === 'not-found';
