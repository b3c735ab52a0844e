import { z } from 'zod';
import { backupJobSchema } from '../../backups/backup.ts';
import { bucketSchema, vaultNameSchema } from '../../backups/vault.ts';
import { spareDiskSchema, vaultPlanSchema, wantedVaultSchema } from '../../backups/vaultWork.ts';
import { findingSchema } from '../../finding.ts';
import { clusterId, nothing } from './shapes.ts';

const ofVault = clusterId.extend({ name: vaultNameSchema });

/** Kept by the console, so that no host can change what is watched. */
export const vaultWatchSchema = ofVault.extend({
  bucket: bucketSchema.omit({ secretKey: true, proxy: true }),
  /** The age that the latest copy of a VM may reach, and for how long it must still be locked. */
  ageMs: z.number().positive(),
  lockMs: z.number().nonnegative(),
  /** The names of the VMs that are copied, by UUID. */
  expected: z.record(z.string(), z.string()),
  /** UUIDs of those that the admin does not miss. */
  retired: z.array(z.string()),
});

export const watchedVaultSchema = vaultWatchSchema
  .pick({ clusterId: true, name: true, bucket: true })
  .extend({
    /** Absent until the bucket has been read. */
    checkedAt: z.number().optional(),
    problems: z.array(findingSchema),
    /** The VMs without a recent copy. */
    stopped: z.array(z.object({ uuid: z.string(), name: z.string() })).optional(),
  });
export type WatchedVault = z.infer<typeof watchedVaultSchema>;

/** Calls about vaults. */
export const vaultCalls = {
  /** Nothing keeps the key. Given one, makes its sheet again. */
  'vault.newSheet': {
    input: z.object({
      address: z.string().max(6000),
      facts: z.string().max(500).optional(),
      key: z.string().max(100).optional(),
    }),
    output: z.object({ key: z.string(), text: z.string() }),
  },
  /** The hosts get keys that are derived from `sheetKey`. `node`: the host that has a USB disk. */
  'vault.set': {
    input: wantedVaultSchema.omit({ keys: true }).extend({
      ...clusterId.shape,
      node: z.string().optional(),
      sheetKey: z.string().max(10_000).optional(),
      job: backupJobSchema.optional(),
    }),
    output: vaultPlanSchema,
  },
  'vault.remove': { input: ofVault, output: nothing },
  /** Unused file systems that only one host sees. */
  'vault.disks': {
    input: clusterId,
    output: z.object({ disks: z.array(spareDiskSchema.extend({ host: z.string() })) }),
  },
  /** Adds to the VMs that are expected or retired. Without `secrets`, the known ones stay. */
  'vault.watch': {
    input: vaultWatchSchema.extend({
      secrets: bucketSchema.pick({ secretKey: true, proxy: true }).optional(),
    }),
    output: nothing,
  },
  'vault.unwatch': { input: ofVault, output: nothing },
} as const;
