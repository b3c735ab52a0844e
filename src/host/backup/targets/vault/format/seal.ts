import { z } from 'zod';
import { exposureSchema, type VaultKeys } from '../../../../../contract/backups/vault.ts';
import { sealKey } from '../../../../../vault/names.ts';
import {
  insideSchema,
  manifestSchema,
  sha256Schema,
  targetSchema,
} from '../../repository/points/manifest.ts';
import { damage } from './damage.ts';
import { decodeSigned, encodeSigned } from './signed.ts';

const count = z.number().int().nonnegative();
/** Unix milliseconds. */
const time = count.max(1e14);

export const partSchema = z.object({
  name: z.string().regex(/^[a-z0-9.]{1,80}\.age$/),
  version: z.string().min(1).max(1024),
  bytes: count,
  sha256: sha256Schema,
  /** SHA-256 of its header and nonce, which tells a reader of ranges that it has the right file. */
  head: sha256Schema,
  /** The bytes of the file among which its records lie. */
  start: count,
  end: count,
});
export type Part = z.infer<typeof partSchema>;

const sealedDiskSchema = z.object({
  target: targetSchema,
  /** True if it begins as zeros, false if as the same disk of `base`. */
  isWhole: z.boolean(),
  data: z.array(partSchema),
  hashes: z.array(partSchema),
});
export type SealedDisk = z.infer<typeof sealedDiskSchema>;

/** Seals name each other by their fingerprint, the SHA-256 of the stored file. */
const sealSchema = z.object({
  format: z.literal(1),
  /** `VM-UUID/POINT_PERIOD_RANDOM`. A seal that was moved is refused. */
  id: z.string(),
  /** Orders the seals of a VM within a period. */
  number: count,
  /** It and all that it needs were locked until then, before it was written. */
  until: time,
  /** False if the store has no lock that holds. */
  isLocked: z.boolean(),
  isMonthly: z.boolean(),
  /** The beginnings of the fingerprints of all seals of this VM that were trusted then. */
  earlier: z.array(z.string()),
  /** The point that it needs. */
  base: sha256Schema.nullable(),
  exposed: z.array(exposureSchema),
  /** Absent if it only keeps `base` for longer, or vouches for `earlier`. */
  manifest: manifestSchema.optional(),
  disks: z.array(sealedDiskSchema),
  files: z.array(z.object({ path: insideSchema, base64: z.string() })),
});
export type Seal = z.infer<typeof sealSchema>;

export const encodeSeal = (seal: Seal, keys: VaultKeys): Promise<Buffer> =>
  encodeSigned(sealKey(seal.id), sealSchema.parse(seal), keys);

/** Rejects with `storage` unless it was signed for this key in the store. */
export async function decodeSeal(key: string, stored: Buffer, keys: VaultKeys): Promise<Seal> {
  const seal = await decodeSigned(key, stored, keys, sealSchema);
  const { id, manifest } = seal;
  if (
    sealKey(id) !== key ||
    (manifest !== undefined && !id.startsWith(`${manifest.vm.uuid}/${manifest.name}_`))
  )
    throw damage('it belongs to another restore point');
  return seal;
}
