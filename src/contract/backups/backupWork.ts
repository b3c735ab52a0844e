import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { seenGenerationSchema } from '../vm/copies.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { probeReportSchema } from '../vmware/probe.ts';
import { importedVmSchema, vmImportSchema } from '../vmware/vmImport.ts';
import { backupJobSchema, backupOptionsSchema, repositoryPlaceSchema, retentionSchema } from './backup.ts';
import { pointSummarySchema } from './backupStatus.ts';
import { diskGapsSchema } from './diskGaps.ts';
import { storageEncryptionSchema } from './encryption.ts';
import { clusterHostsSchema, pointNameSchema } from './pointPlace.ts';
import { replicaWork } from './replicaWork.ts';
import { restoreTargetSchema } from './restoreTarget.ts';
import { sameDiskSchema } from './sameDisk.ts';
import { offeredObjectSchema, siteRecordSchema } from './site.ts';
import { vaultWork } from './vaultWork.ts';

/**
 * All access to a repository. Its storage may hang, so a host does this work in a separate process (`vmcl
 * backup work`).
 */

/**
 * Time limit for work that a console waits for. It takes about a second unless the storage hangs. But it starts a program,
 * perhaps on another machine too, and a host whose processors are all busy can need half a minute for that.
 */
export const quickWorkMs = 60_000;

const bytes = z.number().int().nonnegative();
const count = z.number().int().nonnegative();
const publicKey = z.string().regex(/^[\w-]+ [\w+/=]+$/);
const nothing = z.object({});
const inRepository = z.object({ folder: repositoryPlaceSchema });
const ofVm = inRepository.extend({ vm: vmUuidSchema });
const ofPoint = ofVm.extend({ point: pointNameSchema });

/** Whether a folder is suitable for backups. */
export const placeSchema = z.object({
  /** `absent`: there is no such folder. `other`: it contains something else. */
  holds: z.enum(['repository', 'nothing', 'other', 'absent']),
  id: z.string().optional(),
  size: bytes,
  free: bytes,
  clones: z.boolean(),
  /** True if the folder is on the disk that the host runs from: nothing is mounted there, or not yet. */
  onSystemDisk: z.boolean(),
  /**
   * Number of VMs whose restore points were signed with another key: by another cluster, or by this one
   * before it was redeployed.
   */
  foreignVms: count.optional(),
  /** Bytes per second that the host can write to the repository, while others may write too. */
  rate: bytes.optional(),
  /** Why nothing can be written there. */
  unwritable: errorInfoSchema.optional(),
  /** Names of VMs of this host that have a disk on the same file system: their backups would be lost with them. */
  besideVms: z.array(z.string()).optional(),
  sameDisk: sameDiskSchema.optional(),
});
export type Place = z.infer<typeof placeSchema>;

/** What a new host needs beside the VM. */
export const recoverySchema = z.object({
  /** The jobs that backed it up. */
  jobs: z.array(backupJobSchema).max(100),
  /** Its place in the order of priority, from 0. Absent if it had none. */
  rank: count.optional(),
});
export type Recovery = z.infer<typeof recoverySchema>;

/** Summary of the restore points of one VM. */
const storedVmSchema = z.object({
  /** The host that made its latest point, and the ID of that site. Present only with `recent`. */
  origin: z.object({ host: z.string(), site: z.string().optional() }).optional(),
  /** The networks, filters and pools in that point. Present only with `recent`. */
  uses: z.array(offeredObjectSchema).optional(),
  /** From its latest point. Present only with `recent`. */
  recovery: recoverySchema.optional(),
  /** True if its latest point was made on VMware. */
  ofVmware: z.boolean().optional(),
  uuid: z.string(),
  name: z.string(),
  points: count,
  /** The names of its points, good or not, oldest first. Absent for a vault. */
  pointNames: z.array(pointNameSchema).optional(),
  /** When its oldest point was taken. Absent up to 0.4.0. */
  oldestAt: z.number().optional(),
  last: pointSummarySchema.optional(),
  /**
   * If none of its points can be used: what is wrong with the latest, and the name that this claims for the VM, which
   * may be forged. Present only with `recent`.
   */
  unusable: z.object({ problem: z.string(), claimedName: z.string().optional() }).optional(),
  /** What its latest points stored, oldest first. Present only if requested. */
  recent: z.array(bytes).optional(),
});

export const surveySchema = z.object({
  /** Of a vault on USB disks: the one that is plugged in. A vault's `size` is what it stores. */
  disk: z.string().optional(),
  /** As in `RepositoryView`. */
  source: z.string().optional(),
  sameDisk: sameDiskSchema.optional(),
  encryption: storageEncryptionSchema.optional(),
  id: z.string(),
  size: bytes,
  free: bytes,
  clones: z.boolean(),
  /** Bytes that backups add per day, estimated from up to four of the latest points of each VM. */
  perDay: bytes,
  /** The most that they add until the retention deletes as much. Absent if nothing deletes the points of some VM. */
  toCome: bytes.optional(),
  vms: z.array(storedVmSchema),
  /** The latest record of each site that has backed up there. Present only with `recent`. */
  sites: z.array(siteRecordSchema).optional(),
  /** UUIDs of VMs that were started directly from a restore point and may still need it. */
  users: z.array(z.string()),
  /** Why nothing can be written there. It can be read. */
  unwritable: errorInfoSchema.optional(),
  /** What the jobs that made its latest restore points keep. */
  retention: retentionSchema.optional(),
});
export type RepositorySurvey = z.infer<typeof surveySchema>;

/** Result of starting a restore point without a network. `unclear`: an admin has to look at its screen. */
export const bootReportSchema = z.object({
  at: z.number(),
  outcome: z.enum(['booted', 'failed', 'unclear']),
  text: z.string(),
});
export type BootReport = z.infer<typeof bootReportSchema>;

/** What a VM takes of its host. `memory` in bytes. */
export const vmNeedsSchema = z.object({ memory: bytes, vcpus: z.number().int().positive() });

export const pointViewSchema = pointSummarySchema.extend({
  host: z.string(),
  /** What the VM needs to run as it was then. Absent if its definition cannot be read. */
  needs: vmNeedsSchema.optional(),
  /** True if it was made on VMware, and can be restored there. */
  ofVmware: z.boolean().optional(),
  /** The time zones by whose calendars the retention may keep it. Absent up to 0.3.0, which counts in UTC. */
  timeZones: z.array(z.string().max(100)).max(10).optional(),
  /** True if the retention never deletes it. */
  kept: z.boolean(),
  /**
   * Names of VMs that were started directly from this point and still read from it. Until they no longer do,
   * it cannot be deleted.
   */
  usedBy: z.array(z.string()),
  /** Present if all its blocks were read and compared. */
  verified: z.object({ at: z.number(), problems: z.array(z.string()) }).optional(),
  boot: bootReportSchema.optional(),
  /** See the manifest. */
  whyCrash: z.string().optional(),
  warnings: z.array(z.string()).optional(),
  /** The small media that it holds: the targets of their drives, or words such as `kernel`. */
  media: z.array(z.string()).optional(),
  disks: z.array(
    z.object({
      target: z.string(),
      size: bytes,
      stored: bytes,
      /** True if the VM's disk is encrypted. The repository holds it in clear. */
      encrypted: z.boolean().optional(),
      /** Why the whole disk was read. Absent if only changed blocks were read. */
      readAll: z.string().optional(),
      /** See the manifest. */
      via: z.string().optional(),
      /**
       * The disk is divided into as many equal parts as there are entries. Each is the number of 64 KiB
       * blocks in that part that differ from the previous point.
       */
      changed: z.array(count).optional(),
    }),
  ),
});
export type PointView = z.infer<typeof pointViewSchema>;

const ofRepository = {
  /** Rejects with `busy` if this many other backups are being written to the repository, or wait for longer. */
  atOnce: count.optional(),
  /** See `RepositorySettings`. */
  compress: z.boolean().optional(),
};

/** The restore points of a VM after a new one was made. */
const afterwards = {
  points: count,
  deleted: count,
  /** Why points that the retention no longer keeps are still there. */
  notDeleted: z.string().optional(),
  /** Names of points that the retention does not keep either, but that no job of this cluster has made. */
  held: z.array(pointNameSchema).optional(),
  /** Set if `clone-ahead` pays. */
  isSlowToClone: z.boolean().optional(),
};

/** See `BackupJob`. */
const prunesOthers = z.boolean().optional();

/** Largest part of a disk, in bytes, for which changes can be shown block by block. */
export const maxExactBytes = 8 * 2 ** 30;

export const backupWork = {
  ...vaultWork,
  ...replicaWork,
  /** `make`: create a repository if the folder is empty or can be created. */
  look: {
    params: inRepository.extend({ make: z.boolean(), onSystemDisk: z.boolean() }),
    result: placeSchema,
  },
  /** `recent`: for how many of the latest points of each VM to return what they stored. */
  survey: {
    params: inRepository.extend({ recent: count.max(100).optional() }),
    result: surveySchema,
  },
  /**
   * Re-signs restore points that were signed with another key, VM by VM, for some seconds per call. `after`:
   * the last VM that the previous call handled. In the result, null if nothing is left.
   */
  trust: {
    params: inRepository.extend({ after: vmUuidSchema.optional() }),
    result: z.object({ trusted: count, after: vmUuidSchema.nullable() }),
  },
  /** Makes a new restore point, then deletes those that the retention no longer keeps. */
  'back-up': {
    params: ofVm.extend({
      ...backupOptionsSchema.shape,
      ...ofRepository,
      retention: retentionSchema.optional(),
      prunesOthers,
      recovery: recoverySchema.optional(),
      /** Compare every block, whatever change tracking says. Only differences are stored. */
      readAll: z.boolean().optional(),
      /** Compare no thirtieth of the disks. */
      skipsCheck: z.boolean().optional(),
    }),
    result: z.object({
      point: pointSummarySchema,
      read: bytes,
      /** What was read beside that, to check the change tracking. */
      checked: bytes.optional(),
      warnings: z.array(z.string()).optional(),
      ...afterwards,
    }),
  },
  /**
   * Copies the latest restore point to the repository in `toFolder`. `made`: false if it was there already.
   */
  copy: {
    params: ofVm.extend({
      toFolder: repositoryPlaceSchema,
      limit: count,
      ...ofRepository,
      retention: retentionSchema,
      prunesOthers,
    }),
    result: z.object({
      point: pointSummarySchema,
      read: bytes,
      made: z.boolean(),
      warnings: z.array(z.string()).optional(),
      ...afterwards,
    }),
  },
  /** Clones the images of the latest point for the next one, which then need not wait for that. */
  'clone-ahead': { params: ofVm, result: nothing },
  /** Keeps the place of a VM whose backup waits for others. `ahead`: how many these are. */
  queue: { params: ofVm, result: z.object({ ahead: count }) },
  /** Gives that place up, because the backup does not wait any more. */
  'leave-queue': { params: ofVm, result: nothing },
  points: {
    params: ofVm,
    result: z.object({
      /** Latest known name of the VM. */
      name: z.string().optional(),
      points: z.array(pointViewSchema),
      /** The bytes that a vault stores of the VM, which a verification of all points downloads. */
      download: bytes.optional(),
      damaged: z.array(z.object({ name: pointNameSchema, at: z.number(), problem: z.string() })),
    }),
  },
  /**
   * Changes in one range of a disk, point by point, oldest first. The range is divided into up to 512 equal
   * parts, and each entry is the number of changed 64 KiB blocks in one part. `from`, `to`: in bytes, at most
   * `maxExactBytes` apart.
   */
  changes: {
    params: ofVm
      .extend({ disk: z.string().max(100), from: bytes, to: bytes })
      .refine(
        ({ from, to }) => from < to && to - from <= maxExactBytes,
        'Choose a smaller part of the disk.',
      ),
    result: z.object({ points: z.array(z.object({ name: pointNameSchema, changed: z.array(count) })) }),
  },
  /** `andOldest`: besides `point`, verify the one whose last verification was longest ago. In a vault, read a sample instead. */
  verify: {
    params: ofVm.extend({ point: pointNameSchema.optional(), andOldest: z.boolean().optional() }),
    /** `points`: how many were verified. */
    result: z.object({
      /** Set if only so many of their objects were read. */
      sampled: count.optional(),
      points: count,
      problems: z.array(z.object({ point: pointNameSchema, problem: z.string() })),
    }),
  },
  /** Starts the VM of a point in isolation to see whether it boots, then removes all traces of it. */
  'test-boot': { params: ofPoint, result: bootReportSchema },
  /** The screen at the end of the last test boot, as a base64 PNG. */
  screen: { params: ofPoint, result: z.object({ png: z.string() }) },
  restore: {
    /** `wasAbsent`: this host did not have the VM when the restore was ordered. */
    params: ofPoint.extend({
      to: restoreTargetSchema,
      wasAbsent: z.boolean().optional(),
      generation: seenGenerationSchema,
    }),
    result: z.object({
      vm: z.object({ uuid: z.string(), name: z.string() }),
      disks: z.array(z.string()),
      /** Disk images that the VM no longer uses. */
      replaced: z.array(z.string()),
      started: z.boolean(),
      /** What the admin would not expect of this restore, in sentences. */
      notes: z.array(z.string()).optional(),
      /** Why the VM cannot start, if it was not to be started. */
      obstacles: z.array(z.string()).optional(),
      /** What the disks lack after `pastDamage`. */
      gaps: z.array(diskGapsSchema).optional(),
    }),
  },
  /** The notes of that restore. Changes nothing. `ofMove`: a move to KVM asks, while the VM still runs on VMware. */
  'preview-restore': {
    params: ofPoint.extend({ to: restoreTargetSchema, ofMove: z.boolean().optional() }),
    result: z.object({
      notes: z.array(z.string()),
      generation: seenGenerationSchema,
      /** What `recreate` could create or start. */
      lacking: z.array(offeredObjectSchema).optional(),
    }),
  },
  /** Makes a VM from files of VMware, and leaves it off. `newUuid`: for one that does not keep its own. */
  import: { params: vmImportSchema.extend({ newUuid: vmUuidSchema.optional() }), result: importedVmSchema },
  /** What that import would make. Changes nothing. */
  'preview-import': { params: vmImportSchema, result: importedVmSchema },
  /**
   * Copies the disks of a VM that was started directly from restore points, then verifies the points that it
   * read from. `folder`: the repository of the first of these.
   */
  'finish-restore': { params: ofVm, result: z.object({ points: count, problems: z.array(z.string()) }) },
  /**
   * Stops protecting restore points from which these VMs ran: they were deleted. `searched`: the hosts that do not
   * have them. Leaves out VMs that other hosts may have.
   */
  'end-uses': {
    params: inRepository.extend({ vms: z.array(vmUuidSchema), searched: clusterHostsSchema }),
    result: nothing,
  },
  /**
   * The public key (type and key) with which the hosts of this cluster log in to the machine that has this
   * repository.
   */
  'ssh-key': {
    params: inRepository,
    result: z.object({ publicKey, otherKeys: z.array(publicKey).max(4).optional() }),
  },
  /** Compares the disks of a `.vmx` with a restore point. `bytes`: of the blocks that differ. */
  'compare-vmware': {
    params: ofPoint.extend({ host: z.string(), vmx: z.string() }),
    result: z.object({ different: z.array(z.object({ target: z.string(), bytes })) }),
  },
  /** Tries a VMware host on a tiny VM. `second`: another host, and the ID of a datastore that both have. */
  'probe-vmware': {
    params: z.object({
      host: z.string(),
      second: z.object({ host: z.string(), datastore: z.string() }).optional(),
      locksOnly: z.boolean().optional(),
    }),
    result: probeReportSchema,
  },
  keep: { params: ofPoint.extend({ keep: z.boolean() }), result: nothing },
  /** `name`: of the VM, if one of its points tells it. */
  delete: { params: ofPoint, result: z.object({ name: z.string().optional() }) },
} as const;

export type BackupWorkName = keyof typeof backupWork;
export type BackupWorkParams<K extends BackupWorkName> = z.infer<(typeof backupWork)[K]['params']>;
export type BackupWorkResult<K extends BackupWorkName> = z.infer<(typeof backupWork)[K]['result']>;

/**
 * Progress of the worker process. It writes one JSON document per line; the last one is its result or its
 * error.
 */
export const workProgressSchema = z.object({
  share: z.number().min(0).max(1),
  read: bytes,
  /** The new restore point is made, and `share` is that of merging the old ones. */
  isMerging: z.boolean().optional(),
  /** Why the work stands still, in sentences. */
  waitsFor: z.string().optional(),
});
export type WorkProgress = z.infer<typeof workProgressSchema>;
