import { z } from 'zod';
import { vmUuidSchema } from '../vm/vm.ts';
import { repositoryPlaceSchema } from './backup.ts';
import { pointSummarySchema } from './backupStatus.ts';
import {
  fingerprintLength,
  vaultKeysSchema,
  vaultNameSchema,
  vaultRetentionSchema,
  vaultViewSchema,
} from './vault.ts';

const count = z.number().int().nonnegative();
const text = z.string().max(16_384).optional();

/** A new vault, one after the loss of its hosts, or a change. What is absent stays as it is. */
export const wantedVaultSchema = z.object({
  name: vaultNameSchema,
  /** The host checks it as a `VaultStore`. An empty text removes a certificate or proxy. */
  store: z.object({
    address: z.string().trim().max(6000),
    region: text,
    accessKey: text,
    secretKey: text,
    certificate: text,
    proxy: text,
  }),
  retention: vaultRetentionSchema.partial().optional(),
  uploadMbit: vaultViewSchema.shape.uploadMbit.optional(),
  keys: vaultKeysSchema.optional(),
  /** Since when someone may have had the keys of the hosts, in Unix milliseconds. Needed with `keys` if the vault has points. */
  intruder: z.union([count, z.literal('none')]).optional(),
  /** Fingerprints of points that the admin knows to be genuine. */
  proofs: z.array(z.string().length(fingerprintLength)).max(2000).optional(),
  isReadOnly: z.boolean().optional(),
  /** The repository that is to be copied, for an estimate. */
  from: repositoryPlaceSchema.optional(),
  /** False: only the probe is written. */
  save: z.boolean(),
});
export type WantedVault = z.infer<typeof wantedVaultSchema>;

export const vaultPlanSchema = vaultViewSchema.extend({
  /** Why the store does not count as locked. */
  flaw: z.string().optional(),
  /** Which logins of the hosts were refused at a vault over SSH, or could not be tried. */
  logins: z.string().optional(),
  /** Those that are there, and how many of them may be an intruder's. */
  points: count,
  unproven: count,
  /** How many fingerprints were given, and how many of them belong to a seal that is there. */
  fingerprints: z.object({ given: count, matched: count }).optional(),
  hasNewKeys: z.boolean(),
  keepsLonger: z.boolean().optional(),
  /** The address that it had until now. */
  leaves: z.string().optional(),
  /** The dates that a copy of today would get. */
  until: count,
  monthlyUntil: count,
  /** Compressed bytes, and bytes per second. Absent if there is nothing to copy yet. */
  estimate: z
    .object({ first: count, perDay: count, stored: count, rate: count, free: count.optional() })
    .optional(),
});
export type VaultPlan = z.infer<typeof vaultPlanSchema>;

export const spareDiskSchema = z.object({
  uuid: z.string(),
  path: z.string(),
  label: z.string().optional(),
  size: z.number(),
});
export type SpareDisk = z.infer<typeof spareDiskSchema>;

/** The part of `backupWork` that only vaults have. */
export const vaultWork = {
  'set-vault': { params: wantedVaultSchema, result: vaultPlanSchema },
  /** Copies the latest point in `folder`. It pauses after `pauseAt`. `nextAt`: when the next copy is due. */
  'copy-to-vault': {
    params: z.object({
      folder: repositoryPlaceSchema,
      vm: vmUuidSchema,
      name: vaultNameSchema,
      limit: z.number().min(0),
      pauseAt: count.optional(),
      nextAt: count.optional(),
      /** True for the copy of a job: the agents check that vault daily, so the copy need not list its parts. */
      isCheckedDaily: z.boolean().optional(),
    }),
    result: z.object({
      /** The latest one in the vault. Absent while the first copy is unfinished. */
      point: pointSummarySchema.optional(),
      points: count,
      made: z.boolean(),
      read: count,
      sent: count,
      /** See `VmBackup`. */
      unfinished: z.number().optional(),
      deleted: count,
      notDeleted: z.string().optional(),
    }),
  },
  /** Extends the lock of the latest point of each VM in `renew`. `checks`: also checks all VMs, and deletes what has expired. */
  'tend-vault': {
    params: z.object({
      name: vaultNameSchema,
      renew: z.array(vmUuidSchema),
      checks: z.boolean(),
      probes: z.boolean(),
    }),
    /** `untried`: why the probe is incomplete. `isBypassed`: a host can go around the lock. */
    result: z.object({
      problems: z.array(z.string()),
      untried: z.string().optional(),
      isBypassed: z.boolean().optional(),
    }),
  },
} as const;
