import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { retentionSchema } from '../../../../../contract/backups/backup.ts';
import { recoverySchema, vmNeedsSchema } from '../../../../../contract/backups/backupWork.ts';
import { leftOutSchema } from '../../../../../contract/backups/leftOut.ts';
import { pointNameSchema } from '../../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { NewerError, readStored } from '../../../../../contract/stored/stored.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { parseJson } from '../../../../util/json.ts';
import { type HashKind, hashKinds } from '../../../images/hashes/hashKind.ts';
import type { SigningKeys } from '../key.ts';

/** A path below the folder of a point. No part of it is `..` or hidden. */
export const insideSchema = z.string().regex(/^[\w-][\w.-]*(\/[\w-][\w.-]*)*$/);
export const targetSchema = z.string().regex(/^[a-z0-9]{1,32}$/);
export const sha256Schema = z.string().regex(/^[0-9a-f]{64}$/);

/** To show where a disk has changed, it is divided into at most this many parts. */
export const changedParts = 512;

/** A manifest consists mostly of these, and each backup reads all manifests of its VM: an array schema is much slower. */
const isCounts = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.length <= changedParts &&
  value.every((count) => Number.isSafeInteger(count) && count >= 0);

export const usedPagesSchema = z.object({
  /** In base64, one bit for each GiB of the disk, the lowest bit first: set if it is not all zeros. */
  pages: z.base64().max(200_000),
  /** SHA-256 of the hashes of these, one after the other. */
  sha256: sha256Schema,
});

export const hashKindSchema = z.enum(hashKinds);

/** The highest format of a manifest that this release reads. */
export const manifestFormat = 2;

/** What tells that a list of hashes is the one that was written. */
export const listSumsShape = {
  /** The hash of the blocks. Only in format 2; without it, that is SHA-256. */
  kind: hashKindSchema.optional(),
  /** The SHA-256 of the whole file, which takes seconds for each empty TiB. So with a `kind` it is that of `KIND USED.PAGES USED.SHA256`, and readers need only `used`. */
  sha256: sha256Schema,
  /** Spares a reader the empty parts of this file. Absent in points of 0.2.0 and before. */
  used: usedPagesSchema.optional(),
};
export type ListSums = z.infer<z.ZodObject<typeof listSumsShape>>;

export const hasItsSum = ({ kind, used }: ListSums): boolean => kind === undefined || used !== undefined;

export const diskSchema = z.object({
  /** Name of the disk in the VM: vda, sdb, … */
  target: targetSchema,
  /** Size of the disk as the guest sees it, in bytes. */
  size: z.number().int().positive(),
  /**
   * Its file in the folder of the point. `parent`: the point whose image of the same disk holds the data
   * missing in this one. Null if it is complete.
   */
  image: z.object({
    file: insideSchema,
    format: z.enum(['raw', 'qcow2']),
    parent: pointNameSchema.nullable(),
  }),
  /** File with the hash of each 64 KiB, one after the other. A block of zeros has 32 zero bytes. */
  hashes: z
    .object({
      /** Its name in the folder of the point. */
      file: insideSchema,
      ...listSumsShape,
    })
    .refine(hasItsSum),
  /**
   * `changes`: only what libvirt's dirty bitmap or VMware's CBT named was read. `all`: the whole disk was read, for the
   * reason in `why`.
   */
  read: z.object({ what: z.enum(['changes', 'all']), why: z.string().optional() }),
  /** How a disk of VMware was read: `nfc`, from a `clone`, over `ssh` while its VM was off, or by the `hashes` of Workstation's machine. */
  via: z.string().max(20).optional(),
  /** Bytes written to the image because they differ from the last point. */
  stored: z.number().int().nonnegative(),
  /** How many blocks of 64 KiB differ from the last point, in each of up to 512 equal parts of the disk. */
  changed: z.custom<number[]>(isCounts),
  /**
   * Number of the point in which the disk was last stored anew. If one since then has damaged data, so have the
   * later ones. Absent in points of an earlier Minime.
   */
  origin: z.number().int().positive().optional(),
  /** Changed blocks, summed over the points after that one. Tells how long a clone takes. */
  changedSinceOrigin: z.number().nonnegative().optional(),
  /** The image of the VM in which `checkpoint` tracks the changes of this disk. Absent if it does not. If it has backing files, `backing-` and a hash of their sizes and times follow. On VMware: the disk's UUID and change ID. Of a VM that is off: `off-` and a hash of the state of its files. */
  trackedImage: z.string().optional(),
  /** Backups have compared all of the disk since this time, in Unix milliseconds. */
  wholeAt: z.number().optional(),
  /** The round in which each backup compares a thirtieth of the disk. Absent if none has begun. */
  check: z
    .object({
      /** How many thirtieths are done. */
      done: z.number().int().nonnegative(),
      /** When it began, in Unix milliseconds. */
      since: z.number(),
    })
    .optional(),
  /** Only with `slices`: the disk is complete only before this block of 64 KiB. */
  readUpTo: z.number().int().nonnegative().optional(),
  /** Bytes that its image and its hashes take in the repository, beyond what they share with earlier points. */
  takes: z.number().int().nonnegative().optional(),
  /** True if the hypervisor encrypts the disk. The image is not encrypted. */
  encrypted: z.boolean().optional(),
  /** Size of a sector as the guest sees it, if it is not 512. */
  sectorBytes: z.number().int().positive().optional(),
});

/** What the repository reports of a disk that it has written. */
export const writtenDiskSchema = diskSchema.pick({
  target: true,
  size: true,
  image: true,
  hashes: true,
  stored: true,
  changed: true,
  takes: true,
});
export type WrittenDisk = z.infer<typeof writtenDiskSchema>;

export const manifestSchema = z.object({
  /** Version of this format: 2 if a list of hashes has a `kind`. */
  format: z.literal([1, manifestFormat]),
  /** Name of the folder of the point. A point that was moved is refused. */
  name: pointNameSchema,
  /** Increases with every point of a VM. Orders the points, since clocks may be set back. */
  number: z.number().int().positive().max(1e9),
  /** The VM. Its name is used for restored files. */
  vm: z.object({ uuid: vmUuidSchema, name: z.string().regex(/^[^/\0\n]+$/) }),
  /** The host that made the backup. */
  host: z.string(),
  /** The time zone of the host that wrote the point. Absent up to 0.3.0, whose retention counts in UTC. */
  timeZone: z.string().max(100).optional(),
  /**
   * `clean`: the guest agent froze the file systems, or the VM was shut down. `crash`: the disks are as after
   * a power cut.
   */
  consistency: z.enum(['clean', 'crash']),
  /** The name of the bitmaps that were begun at the same moment, in the images or in QEMU's memory. */
  checkpoint: z.string().nullable(),
  /**
   * What kind of definition `files` hold, and what the VM takes of a host (`memory` in bytes). Absent in points of
   * 0.2.0 and before, whose kind is `libvirt`.
   */
  definition: vmNeedsSchema.extend({ kind: z.string() }).optional(),
  /** One entry for each disk that was backed up. */
  disks: z.array(diskSchema),
  /** Disks and media of the VM that are not in this point. Absent in points of 0.2.0 and before, which do not tell. */
  leftOut: z.array(leftOutSchema).optional(),
  /** On VMware, where names shift when a disk is added: the slot of each disk of the VM, by its name. Absent up to 0.4.0. */
  slots: z.record(targetSchema, z.string().max(32)).optional(),
  /** Why the guest agent did not freeze the file systems, although there is one. */
  whyCrash: z.string().optional(),
  /** What an admin must know of this backup, in sentences. */
  warnings: z.array(z.string()).optional(),
  /** Who made the point. */
  madeBy: z
    .object({
      /** ID of the cluster, or of the machine. */
      cluster: z.string(),
      /** Absent if no job made it. */
      retention: retentionSchema.optional(),
    })
    .optional(),
  /** For a new host after the loss of the old one. */
  recovery: recoverySchema.optional().catch(undefined),
  /** Only in a `part.json`: it is no restore point, but what this many slices of a long backup have read. */
  slices: z.number().int().positive().optional(),
  /** Names of all points on whose images this one builds. */
  needs: z.array(pointNameSchema).optional(),
  /** Bytes that all its files take in the repository, beyond what they share with earlier points. */
  takes: z.number().int().nonnegative().optional(),
  /** Definition, NVRAM and TPM state. */
  files: z.array(z.object({ path: insideSchema, sha256: sha256Schema })),
});

export type Manifest = z.infer<typeof manifestSchema>;
export type ManifestDisk = z.infer<typeof diskSchema>;

export const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

export const hashKindOf = ({ hashes }: { hashes: ListSums }): HashKind => hashes.kind ?? 'sha256';

/**
 * This ID is equal only for equal lists, and is the same in every release. For a list without a `kind`, it
 * does not vouch for `used`.
 */
export const listId = ({ kind, sha256: whole = '', used }: Partial<ListSums>): string =>
  kind === undefined ? whole : sha256(Buffer.from(`${kind} ${used?.pages} ${used?.sha256}`));

/** The prefix separates these signatures from other uses of the same key. */
export const sign = (bytes: Buffer, key: Buffer): string =>
  createHmac('sha256', key).update('minime backup\n').update(bytes).digest('hex');

export const encodeManifest = (manifest: Manifest): Buffer =>
  Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`);

export interface PointPlace {
  uuid: string;
  name: string;
}

/**
 * Parses the `manifest.json` of the point at `place`. Throws `storage` unless it holds exactly the bytes that
 * were written there. Without keys the signature is not checked.
 */
export function readManifest(
  bytes: Buffer,
  signature: string,
  keys: SigningKeys | undefined,
  place: PointPlace,
): Manifest {
  const refuse = (why: string, remedy?: string): MinimeError =>
    new MinimeError({
      kind: 'storage',
      message: `The restore point ${place.name} of ${place.uuid} cannot be trusted: ${why}.`,
      remedy,
    });
  // There are two while the manifest is revised.
  const isSignedWith = (key: Buffer): boolean => {
    const right = sign(bytes, key);
    return signature.split('\n').some((line) => isSignature(line.trim(), right));
  };
  if (keys !== undefined && !keys.some(isSignedWith)) {
    throw refuse(
      'its manifest was changed, or signed with the key of another cluster or host',
      'If it comes from another cluster or host, and no one else can write to this repository, use --any-key, or sign its points with "vmcl backup trust".',
    );
  }
  const manifest = readStored(parseJson(bytes.toString()), manifestSchema, manifestFormat);
  if (manifest.state === 'newer')
    throw new NewerError(`The restore point ${place.name} of ${place.uuid}`, manifest.cause, 'storage');
  if (manifest.state !== 'good') throw refuse('its manifest cannot be understood');
  const { vm, name } = manifest.value;
  // The signature is valid, but belongs to another point: someone has swapped folders.
  if (vm.uuid !== place.uuid || name !== place.name)
    throw refuse(`its manifest belongs to ${name} of ${vm.uuid}`);
  return manifest.value;
}

function isSignature(given: string, right: string): boolean {
  const [one, other] = [Buffer.from(given), Buffer.from(right)];
  return one.length === other.length && timingSafeEqual(one, other);
}
