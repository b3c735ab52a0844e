import { z } from 'zod';
import { backupSettingsSchema, folderSchema, repositoryPlaceSchema } from '../../backups/backup.ts';
import { backupDiskNameSchema, sharedDiskSchema } from '../../backups/backupDisk.ts';
import { backupRequestSchema } from '../../backups/backupRequest.ts';
import { backupWork, placeSchema, vmNeedsSchema } from '../../backups/backupWork.ts';
import { dayRangeSchema, logbookSchema } from '../../backups/logbook.ts';
import {
  fileChoiceSchema,
  filePlaceSchema,
  inPointSchema,
  pointFileCalls,
} from '../../backups/pointFiles.ts';
import { volumePoolsSchema } from '../../backups/volumes.ts';
import { errorInfoSchema } from '../../errors.ts';
import { vmUuidSchema } from '../../vm/vm.ts';
import { hostAddressSchema } from '../inventory.ts';
import { clusterId, nothing, ofNode, operationStarted } from './shapes.ts';

/** A folder for backups as one host sees it, or why the host could not check it. */
export const seenPlaceSchema = z.object({
  host: z.string(),
  place: placeSchema.optional(),
  error: errorInfoSchema.optional(),
});
export type SeenPlace = z.infer<typeof seenPlaceSchema>;

const openPointId = z.string().min(1).max(100);

/** Calls about backups, and files in restore points. */
export const backupCalls = {
  /** Changes the backup settings. Rejects with `conflict` if `revision` is outdated. */
  'backups.set': {
    input: clusterId.extend({ settings: backupSettingsSchema, revision: z.number().int().nonnegative() }),
    output: z.object({ revision: z.number().int() }),
  },
  /** Returns what each host sees in a folder. `make`: first create a repository there, unless it is one. */
  'backups.look': {
    input: clusterId.extend({ folder: repositoryPlaceSchema, make: z.boolean() }),
    output: z.object({ hosts: z.array(seenPlaceSchema) }),
  },
  /**
   * Turns a folder on a machine outside the cluster into a repository. Logs in with the same prompts as for a
   * host, installs the program, and authorises a key that lets the hosts of the cluster use only that folder.
   * Safe to repeat, which renews the program and the key. `folder` in the result: the place of the
   * repository.
   */
  'backups.prepareMachine': {
    input: clusterId.extend({
      machine: hostAddressSchema,
      isVault: z.boolean().optional(),
      folder: folderSchema,
    }),
    output: z.object({ folder: z.string() }),
  },
  /** Removes the key and the program from that machine. The repository keeps its content. */
  'backups.leaveMachine': { input: clusterId.extend({ folder: repositoryPlaceSchema }), output: nothing },
  /**
   * Disks that all hosts see, and that the cluster could use as a backup disk. Rejects with `unreachable`
   * unless all hosts are connected.
   */
  'backups.disks': { input: clusterId, output: z.object({ disks: z.array(sharedDiskSchema) }) },
  /**
   * Formats an empty disk, adds it to the cluster as a backup disk, and creates a repository on it. A disk
   * that already contains backups is used as it is. If interrupted, call it again to continue. `folder` in
   * the result: the place of the repository.
   */
  'backups.makeDisk': {
    input: clusterId.extend({
      name: backupDiskNameSchema,
      device: z.string().startsWith('/dev/disk/by-id/'),
    }),
    output: z.object({ folder: z.string() }),
  },
  /**
   * Removes a backup disk from the cluster. Its content stays. Rejects with `conflict` while a VM runs from
   * it.
   */
  'backups.leaveDisk': { input: clusterId.extend({ folder: repositoryPlaceSchema }), output: nothing },
  /**
   * Re-signs restore points that were signed with another key, some at a time. Call it until `after` is null.
   */
  'backups.trust': {
    input: clusterId.extend(backupWork.trust.params.shape),
    output: backupWork.trust.result,
  },
  /**
   * What a repository contains of each VM, including VMs that no host has any more, with the sizes of their
   * latest restore points.
   */
  'backups.stored': {
    input: ofNode.extend({ folder: repositoryPlaceSchema }),
    output: backupWork.survey.result,
  },
  /** What was done for each VM on these days, as far as the connected hosts have recorded it. */
  'backups.logbook': { input: clusterId.extend(dayRangeSchema.shape), output: logbookSchema },
  /**
   * Requests a backup, a restore or a verification from `node`. Returns as soon as the request is accepted.
   * Progress is in the tasks of that host's section `backups`.
   */
  'backups.ask': {
    input: ofNode.extend({ request: backupRequestSchema }),
    output: z.object({ id: z.string() }),
  },
  'backups.cancel': { input: ofNode.extend({ id: z.string() }), output: nothing },
  /** The restore points of a VM, read by a host that can use the repository. */
  'backups.points': {
    input: ofNode.extend(backupWork.points.params.shape),
    output: backupWork.points.result,
  },
  /**
   * The host on which a restored VM should run, chosen as after a failover among the hosts that can use the
   * repository. Null if none has room. `isNew`: it becomes a VM of its own, to which the rules for `vm` do not apply.
   * `others`: why not another host, one sentence each.
   */
  'backups.restoreHost': {
    input: clusterId.extend({
      vm: z.object({ uuid: vmUuidSchema, name: z.string() }),
      isNew: z.boolean(),
      needs: vmNeedsSchema,
      repository: z.string(),
    }),
    output: z.object({ host: z.string().nullable(), others: z.array(z.string()) }),
  },
  'backups.changes': {
    input: ofNode.extend(backupWork.changes.params.shape),
    output: backupWork.changes.result,
  },
  'backups.screen': {
    input: ofNode.extend(backupWork.screen.params.shape),
    output: backupWork.screen.result,
  },
  'backups.previewRestore': {
    input: ofNode.extend(backupWork['preview-restore'].params.shape),
    output: backupWork['preview-restore'].result,
  },
  'backups.pools': { input: ofNode, output: volumePoolsSchema },
  /** Installs libguestfs on `node`, which `files.open` needs. */
  'backups.installFileTools': { input: ofNode, output: nothing },
  'backups.keep': { input: ofNode.extend(backupWork.keep.params.shape), output: nothing },
  'backups.delete': { input: ofNode.extend(backupWork.delete.params.shape), output: nothing },
  /**
   * Opens a restore point on `node` to browse its files, which takes up to a minute. The renderer chooses
   * `id`, so that it can close the point before this call returns. Each host can have one point open at a
   * time. Rejects with `unsupported` if the host lacks required software.
   */
  'files.open': {
    input: ofNode.extend({ id: openPointId, ...inPointSchema.shape }),
    output: pointFileCalls.open.result,
  },
  'files.list': { input: filePlaceSchema.extend({ id: openPointId }), output: pointFileCalls.list.result },
  /** Downloads to the admin's download folder. The step of the operation shows the file name. */
  'files.download': { input: fileChoiceSchema.extend({ id: openPointId }), output: operationStarted },
  /** Closes the restore point. A download in progress continues. */
  'files.close': { input: z.object({ id: openPointId }), output: nothing },
} as const;
