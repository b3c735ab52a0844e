import { z } from 'zod';
import { folderSchema } from '../folder.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { isDiskPlace, parseDiskPlace } from './backupDisk.ts';
import { formatMachinePlace, isMachinePlace, parseMachinePlace } from './machinePlace.ts';
import { isVaultPlace, vaultNameOf, vaultNameSchema } from './vault.ts';

/* The settings of backups that admins choose. */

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
  /**
   * False: raw disks, block devices and VMs with snapshots are read whole at each backup. Otherwise QEMU tracks
   * their changes in its memory, for which libvirt marks the running VM as tainted.
   */
  trackInMemory: z.boolean().optional(),
  /** Disks that are not backed up. */
  exclude: z
    .array(
      z.object({
        /** UUID of the VM. Absent: of all VMs of the job. */
        vm: vmUuidSchema.optional(),
        /** Name of the disk in the VM: vdb, … */
        disk: z.string().regex(/^[a-z0-9]{1,32}$/, 'Name a disk as the VM does, e.g. vdb.'),
        /** On VMware, where names shift when a disk is added, this counts instead: scsi0:1, … */
        slot: z.string().max(32).optional(),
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
  /** False: new restore points are not compressed. Those on a file system that clones blocks never are. */
  compress: z.boolean().optional(),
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
