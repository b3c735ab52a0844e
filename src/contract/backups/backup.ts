import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { folderSchema } from '../folder.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { isDiskPlace, parseDiskPlace } from './backupDisk.ts';
import { leftOutSchema } from './leftOut.ts';
import { formatMachinePlace, isMachinePlace, parseMachinePlace } from './machinePlace.ts';
import { pointNameSchema } from './pointPlace.ts';
import {
  isVaultPlace,
  sealViewSchema,
  storeKindOf,
  vaultNameOf,
  vaultNameSchema,
  vaultViewSchema,
} from './vault.ts';

/**
 * Backups of VMs: the settings that admins choose, and the state that hosts report. Times are Unix
 * milliseconds, sizes bytes.
 */

const time = z.number().int().nonnegative();
const bytes = z.number().int().nonnegative();
const count = z.number().int().nonnegative();

export { folderSchema };

export const placeForms =
  'Enter an absolute path such as /srv/backup, another machine as ssh://USER@MACHINE/FOLDER, or a disk of the cluster as disk://NAME.';

/**
 * A folder that every host has, a folder on another machine (`ssh://USER@MACHINE/FOLDER`), or a disk that
 * one host mounts for all (`disk://NAME`). A vault is `vault://NAME`.
 */
export const repositoryPlaceSchema = z.union(
  [
    folderSchema,
    z
      .string()
      .trim()
      .max(6000)
      .refine(isMachinePlace, placeForms)
      .transform((text, context) => {
        const place = parseMachinePlace(text);
        if (place !== undefined) return formatMachinePlace(place);
        context.addIssue({ code: 'custom', message: 'Enter it like ssh://backup@nas.example/srv/backup.' });
        return z.NEVER;
      }),
    z
      .string()
      .trim()
      .refine(isDiskPlace, placeForms)
      .refine(
        (text) => parseDiskPlace(text) !== undefined,
        'Enter it like disk://san-1: lower-case letters, digits and hyphens.',
      ),
    z
      .string()
      .trim()
      .refine((text) => isVaultPlace(text) && vaultNameSchema.safeParse(vaultNameOf(text)).success, {
        error: placeForms,
        abort: true,
      }),
  ],
  { error: placeForms },
);

const nameSchema = z
  .string()
  .trim()
  .min(1, 'Enter a name.')
  .max(60, 'Enter a shorter name, of at most 60 characters.')
  .regex(/^[^\n\0]*$/);

/**
 * How many restore points to keep: the most recent ones, plus the last one of each of the most recent days,
 * weeks, months and years that have any.
 */
export const retentionSchema = z.object({
  /** The most recent restore points. */
  last: count.max(1000),
  /** The last one of so many days. */
  days: count.max(1000),
  /** The last one of so many weeks. */
  weeks: count.max(1000),
  /** The last one of so many months. */
  months: count.max(1000),
  /** The last one of so many years. */
  years: count.max(100),
});
export type Retention = z.infer<typeof retentionSchema>;

const timeOfDaySchema = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'Enter times like 02:00.');

/** Local time of the hosts. */
export const scheduleSchema = z.object({
  /** 1 (Monday) to 7 (Sunday). */
  days: z.array(z.number().int().min(1).max(7)).min(1, 'Choose at least one day.'),
  /** Times of day at which backups are due, e.g. "02:00". */
  times: z.array(timeOfDaySchema).min(1, 'Enter at least one time, e.g. 02:00.').max(96),
  /**
   * No backup starts after this time of day, e.g. to keep working hours free. A late one waits for the next
   * scheduled time. A copy to a vault also pauses then.
   */
  until: timeOfDaySchema.optional(),
});
export type Schedule = z.infer<typeof scheduleSchema>;

/** Which VMs a job backs up. `all` includes new VMs, `named` those whose names match. */
export const chosenVmsSchema = z.discriminatedUnion('kind', [
  /** All VMs, also new ones, except those with these UUIDs. */
  z.object({ kind: z.literal('all'), except: z.array(vmUuidSchema) }),
  /** The VMs with these UUIDs. */
  z.object({ kind: z.literal('only'), vms: z.array(vmUuidSchema).min(1, 'Choose at least one VM.') }),
  /** `*` matches any text, `?` one character. Commas divide several patterns: "web-*, db-0?". */
  z.object({ kind: z.literal('named'), pattern: nameSchema }),
]);
export type ChosenVms = z.infer<typeof chosenVmsSchema>;

/** How a VM is backed up. A job has these options, and they reach `backUp` as they are. */
export const backupOptionsSchema = z.object({
  /** Maximum read rate in MiB per second, which the backups of a host share. 0 means no limit. */
  limit: count.max(100_000),
  /** False: guest agents do not freeze the file systems, so restore points are as after a power cut. */
  freeze: z.boolean().optional(),
  /** Disks that are not backed up. */
  exclude: z
    .array(
      z.object({
        /** UUID of the VM. Absent: of all VMs of the job. */
        vm: vmUuidSchema.optional(),
        /** Name of the disk in the VM: vdb, … */
        disk: z.string().regex(/^[a-z0-9]{1,32}$/, 'Name a disk as the VM does, e.g. vdb.'),
      }),
    )
    .max(1000)
    .optional(),
});
export type JobOptions = z.infer<typeof backupOptionsSchema>;

export const backupJobSchema = z.object({
  /** Unique among the jobs. */
  name: nameSchema,
  /** Name of the repository that receives the restore points. */
  repository: nameSchema,
  /**
   * Name of another repository, whose latest restore points are copied instead of reading the VMs. Absent if
   * the job backs up the VMs themselves.
   */
  from: nameSchema.optional(),
  vms: chosenVmsSchema,
  schedule: scheduleSchema,
  retention: retentionSchema,
  /**
   * True if the retention also deletes restore points that no job of this cluster has made. Otherwise they stay, and the admin
   * is asked. Absent in jobs from before 0.3.0, which also delete the points of that time.
   */
  prunesOthers: z.boolean().optional(),
  ...backupOptionsSchema.shape,
  /**
   * `blocks`: once a week, the latest restore point of each VM is read in full and compared with what was
   * backed up, and so is the one whose last verification was longest ago. `boot`: the latest is also started,
   * without a network.
   */
  verify: z.enum(['no', 'blocks', 'boot']),
});
export type BackupJob = z.infer<typeof backupJobSchema>;

export const repositorySchema = z.object({
  /** Unique among the repositories. Jobs refer to it. */
  name: nameSchema,
  folder: repositoryPlaceSchema,
  /** How many backups all hosts together write to it at a time. The others wait. */
  atOnce: z.number().int().min(1).max(100).optional(),
  /** Maximum rate of all backups to it together, in MiB per second. Absent or 0: that of each job counts alone. */
  limit: count.max(100_000).optional(),
});
export type RepositorySettings = z.infer<typeof repositorySchema>;

const distinct = (names: readonly { name: string }[]): boolean =>
  new Set(names.map(({ name }) => name)).size === names.length;

export const isVaultJob = (
  { repositories }: { repositories: readonly RepositorySettings[] },
  { repository }: { repository: string },
): boolean => repositories.some(({ name, folder }) => name === repository && isVaultPlace(folder));

export const mostPerHost = 16;

export const backupSettingsSchema = z
  .object({
    /** Where restore points are stored. */
    repositories: z.array(repositorySchema).max(20),
    /** Which VMs are backed up, where to and when. */
    jobs: z.array(backupJobSchema).max(50),
    /** How many VMs each host backs up at a time. Absent: one for every two of its cores, at least 2 and at most 4. */
    perHost: z.number().int().min(1).max(mostPerHost).optional(),
  })
  .refine(({ repositories }) => distinct(repositories), 'Two repositories have the same name.')
  .refine(({ jobs }) => distinct(jobs), 'Two jobs have the same name.')
  .refine(
    ({ repositories, jobs }) =>
      jobs.every(({ repository, from = repository }) =>
        [repository, from].every((wanted) => repositories.some(({ name }) => name === wanted)),
      ),
    'A job uses a repository that does not exist.',
  )
  .refine(
    ({ jobs }) => jobs.every(({ repository, from }) => repository !== from),
    'A job copies restore points to the repository that they are in.',
  )
  .refine(
    ({ repositories, jobs }) =>
      jobs.every((job) => job.from !== undefined || !isVaultJob({ repositories }, job)),
    'A vault takes only copies. Back up to another repository, and copy from there.',
  );
export type BackupSettings = z.infer<typeof backupSettingsSchema>;

export const noBackups: BackupSettings = { repositories: [], jobs: [] };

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
  /** Bytes in use over time, at most once a day, oldest first. */
  use: z.array(repositoryUseSchema).optional(),
  /** Present for a vault, which has no size. */
  vault: vaultViewSchema
    .extend({
      /** Bytes in its restore points. */
      stored: bytes.optional(),
      /** When this host last compared its objects with the seals. */
      checkedAt: time.optional(),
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
  /** Waiting and running tasks, and the last ones that ended, newest first. */
  tasks: z.array(backupTaskSchema),
  /** Problems of this host's backups. */
  problems: z.array(findingSchema),
});
export type BackupsSection = z.infer<typeof backupsSectionSchema>;

/** USB disks are safe only while they are away. That is no problem until a copy is late. */
export const isUnplugged = ({ vault, error }: RepositoryView): boolean =>
  storeKindOf(vault?.address ?? '') === 'usb' && error?.kind === 'not-found';
