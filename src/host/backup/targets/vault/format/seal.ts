import { z } from 'zod';
import { exposureSchema, type VaultKeys } from '../../../../../contract/backups/vault.ts';
import { sealKey, secondReadmeKey } from '../../../../../vault/names.ts';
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

const idSchema = z.string().max(200);

/** An object below `data/ID`. */
const objectSchema = z.object({
  name: z.string().regex(/^[a-z0-9.]{1,84}$/),
  version: z.string().min(1).max(1024),
  bytes: count,
  sha256: sha256Schema,
});
export type SealedObject = z.infer<typeof objectSchema>;

export const partSchema = objectSchema.extend({
  /** SHA-256 of its header and nonce, which tells a reader of ranges that it has the right file. */
  head: sha256Schema,
  /** The bytes of the file among which its records lie. */
  start: count,
  end: count,
  /** The bytes of data in its records. Format 1 lacks this field and the next two. */
  plain: count.optional(),
  /** Some of its pieces: see `samplesOf`. */
  samples: z.array(count).max(64).optional(),
  /** Where the prints of its pieces begin in the decrypted part. A small part has none. */
  printsAt: count.optional(),
});
export type Part = z.infer<typeof partSchema>;

/** The most parts in one list. */
export const listedParts = 4096;

/** The parts of one disk, data and hashes, in the order in which they are applied. */
export const listSchema = z.object({
  format: z.literal(2),
  /** The point that has sent them. It differs from that of the list if that point has format 1. */
  of: idSchema,
  parts: z.array(partSchema).max(listedParts),
});

const usedListSchema = objectSchema.extend({
  /** The point that has written the list. */
  of: idSchema,
  /** In base64, one bit for each of its parts, the lowest bit first: set if this point does not need it any more. */
  dropped: z.base64().max(listedParts).optional(),
  /** By the index of a part that is being sent again over several nights: the byte of the file that this has reached. */
  moved: z.record(z.string(), count).optional(),
});
export type UsedList = z.infer<typeof usedListSchema>;

/** Seals name each other by their fingerprint, the SHA-256 of the stored file. */
const commonShape = {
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
  /** The point that it needs. A point of format 2 needs no other seal. */
  base: sha256Schema.nullable(),
  exposed: z.array(exposureSchema),
  /** Absent if it only keeps `base` for longer, or vouches for `earlier`. */
  manifest: manifestSchema.optional(),
  files: z.array(z.object({ path: insideSchema, base64: z.string() })),
};

const firstSealSchema = z.object({
  format: z.literal(1),
  ...commonShape,
  disks: z.array(
    z.object({
      target: targetSchema,
      /** True if it begins as zeros, false if as the same disk of `base`. */
      isWhole: z.boolean(),
      data: z.array(partSchema),
      hashes: z.array(partSchema),
    }),
  ),
});

const listedDiskSchema = z.object({
  target: targetSchema,
  /** The disk begins as zeros, and gets the parts of these lists in turn. */
  lists: z.array(usedListSchema),
});
export type ListedDisk = z.infer<typeof listedDiskSchema>;

const secondSealSchema = z.object({
  format: z.literal(2),
  ...commonShape,
  disks: z.array(listedDiskSchema),
  /** The bytes that it needs of each point, by the random part of that point's ID. */
  uses: z.record(z.string(), count),
  /** See `src/vault/needs.ts`. */
  needs: objectSchema,
});

const sealSchema = z.discriminatedUnion('format', [firstSealSchema, secondSealSchema]);
export type Seal = z.infer<typeof sealSchema>;

/** The script of the first README cannot change. With these fields, it ends by naming the second. */
const forFirstReadme = {
  isWhole: true,
  data: [{ sha256: '', name: `nothing. This point has format 2: follow ${secondReadmeKey}.` }],
};

export function encodeSeal(given: Seal, keys: VaultKeys): Promise<Buffer> {
  const seal = sealSchema.parse(given);
  const disks = seal.format === 1 ? seal.disks : seal.disks.map((disk) => ({ ...disk, ...forFirstReadme }));
  return encodeSigned(sealKey(seal.id), { ...seal, disks }, keys);
}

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
