import { z } from 'zod';
import type { Finding } from '../finding.ts';
import { printableLine } from '../printable.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { repositoryPlaceSchema } from './backup.ts';
import { pointNameSchema } from './pointPlace.ts';

/**
 * Access to files inside a restore point. The console starts one `vmcl backup browse` for each point that an
 * admin opens, and sends it one request at a time: a line of JSON with name and parameters, answered by a
 * line with the result or the error. Closing its standard input ends it.
 */

/** The first line that `vmcl backup browse` prints. */
export const FILES_PREAMBLE = 'minime-point-files-1';
/** Milliseconds without a request after which the program ends by itself. */
export const filesIdleMs = 10 * 60_000;

/**
 * Encodes a request or an answer as one line. Node's `readline` also splits lines at U+2028 and U+2029, which
 * file names may contain.
 */
export const toLine = (said: object): string =>
  `${JSON.stringify(said).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')}\n`;

const bytes = z.number().int().nonnegative();
const nothing = z.object({});

/**
 * File names in guests are bytes. Bytes that are not valid UTF-8 are represented by lone surrogates, U+DC80
 * to U+DCFF, so that every name can be converted back (`src/host/backup/restore/files/byteNames.ts`).
 */
const nameSchema = z
  .string()
  .min(1)
  .max(4096)
  .regex(/^[^/\0]+$/)
  .refine((name) => name !== '.' && name !== '..');

/** Why something of a guest cannot be read here, and what to do instead. */
const unreadableSchema = z.object({
  cause: z.string(),
  remedy: z.string().optional(),
  /** It is an empty folder at which the VM mounts another file system. */
  isMountPoint: z.boolean().optional(),
});
export type Unreadable = z.infer<typeof unreadableSchema>;

export const volumeSchema = z.object({
  /** Device name inside the VM: /dev/vda1, /dev/vg0/root. */
  name: z.string(),
  /** File system type: ext4, ntfs, …, or unknown. */
  type: z.string(),
  label: z.string(),
  /** Absent if it is part of another volume, such as a btrfs subvolume. */
  size: bytes.optional(),
  /** False if it is encrypted, has no files, or libguestfs cannot read it. */
  canOpen: z.boolean(),
  /** Why it cannot be opened. Earlier host programs do not say. */
  unreadable: unreadableSchema.optional(),
});
export type Volume = z.infer<typeof volumeSchema>;

/** A folder in a file system. `folders`: the path to it from the root, one name per entry. */
export const filePlaceSchema = z.object({ volume: z.string(), folders: z.array(nameSchema).max(1000) });
export type FilePlace = z.infer<typeof filePlaceSchema>;

export const fileEntrySchema = z.object({
  name: nameSchema,
  /** `other`: devices, pipes and sockets, which have no content. */
  kind: z.enum(['file', 'folder', 'link', 'other']),
  size: bytes,
  /** Unix milliseconds. Absent if unknown. */
  changedAt: z.number().optional(),
  /** Present if its content cannot be had here, although the VM has some. */
  unreadable: unreadableSchema.optional(),
});
export type FileEntry = z.infer<typeof fileEntrySchema>;

export const listingSchema = z.object({
  entries: z.array(fileEntrySchema),
  /** Number of entries not listed: very large folders are cut off. */
  left: z.number().int().nonnegative(),
});
export type Listing = z.infer<typeof listingSchema>;

/** Files and folders to download, all from one folder. */
export const fileChoiceSchema = filePlaceSchema.extend({ names: z.array(nameSchema).min(1) });
export type FileChoice = z.infer<typeof fileChoiceSchema>;

/** What an archive lacks. `first`: some of it, by paths in the archive. `note`: the file in it that has the list. */
const lacksSchema = z.object({
  count: z.number().int().positive(),
  first: z.array(unreadableSchema.extend({ path: z.string() })),
  note: z.string(),
  /** How many of them are mount points, which hold nothing of this file system. */
  mountPoints: z.number().int().nonnegative().optional(),
});
export type Lacks = z.infer<typeof lacksSchema>;

export const inPointSchema = z.object({
  folder: repositoryPlaceSchema,
  vm: vmUuidSchema,
  point: pointNameSchema,
});
export type InPoint = z.infer<typeof inPointSchema>;

export const pointFileCalls = {
  open: { params: inPointSchema, result: z.object({ volumes: z.array(volumeSchema) }) },
  list: { params: filePlaceSchema, result: listingSchema },
  /**
   * Begins a download. A single file is sent as it is, anything else as .tar.gz. `size`: only for a single
   * file.
   */
  begin: { params: fileChoiceSchema, result: z.object({ name: z.string(), size: bytes.optional() }) },
  /** The next part of the download in base64. Empty at the end, where `lacks` may come with it. */
  read: { params: nothing, result: z.object({ data: z.string(), lacks: lacksSchema.optional() }) },
  /** Cancels a download. */
  end: { params: nothing, result: nothing },
} as const;

export type PointFileCall = keyof typeof pointFileCalls;
export type PointFileParams<K extends PointFileCall> = z.infer<(typeof pointFileCalls)[K]['params']>;
export type PointFileResult<K extends PointFileCall> = z.infer<(typeof pointFileCalls)[K]['result']>;

/** What the admin reads about a download that is not whole. */
export function lacksFinding({ count, first, note }: Lacks): Finding {
  const named = first.slice(0, 5).map(({ path }) => printableLine(path));
  const more = count > named.length ? ` and ${count - named.length} more` : '';
  const examples = first.filter(
    ({ cause }, index) => first.findIndex((one) => one.cause === cause) === index,
  );
  return {
    id: 'download-incomplete',
    severity: 'warning',
    title: `The archive lacks ${named.join(', ')}${more}.`,
    cause: examples.map(({ cause, path }) => `${printableLine(path)}: ${cause}`).join(' '),
    remedy: [
      ...new Set(first.flatMap(({ remedy }) => remedy ?? [])),
      `${note} in the archive has the list.`,
    ].join(' '),
  };
}

/** The message of an error to which the console offers the remedy. Earlier host programs use the same words. */
export const noLibguestfs = 'libguestfs is not installed on this host.';
