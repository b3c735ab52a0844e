import { ProgressType } from 'vscode-jsonrpc/node';
import { z } from 'zod';
import { storageEncryptionSchema } from '../../../../contract/backups/encryption.ts';
import { clusterHostsSchema, pointNameSchema } from '../../../../contract/backups/pointPlace.ts';
import { errorInfoSchema } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import type { ImageFile } from '../../images/image.ts';
import { jobBlocks } from '../../images/jobs/job.ts';
import { writerSchema } from '../repository/folder/turns.ts';
import {
  changedParts,
  hashKindSchema,
  hasItsSum,
  insideSchema,
  listSumsShape,
  sha256Schema,
  targetSchema,
  writtenDiskSchema,
} from '../repository/points/manifest.ts';
import { notes } from '../repository/repository.ts';

/**
 * What a host can request from `vmcl backup serve` on another machine: the interface `Repository`, call by
 * call. Both sides check what they receive. The holder of a host's key can do nothing to the repository
 * except these calls, and the hosts do not trust a machine outside the cluster.
 */

/** Increase it for every change that an older program at the other end would not understand. */
export const REPOSITORY_PROTOCOL = 3;
/** The first line that the program there prints. */
export const REPOSITORY_PREAMBLE = 'minime-repository';

/** A job has up to 4 MiB of disk data. */
const maximumBytes = 8 * 2 ** 20;
const maximumZeros = 64 * 2 ** 20;
const maximumDisk = 2 ** 50;

const nothing = z.object({});
const count = z.number().int().nonnegative();
const size = count.max(maximumDisk);
const path = z.string().max(4096);
const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length <= maximumBytes);
const withBytes = z.object({ bytes });
const vm = z.object({ uuid: vmUuidSchema });
const vmAndWriter = vm.extend({ writer: writerSchema.optional() });
const point = vm.extend({ name: pointNameSchema });
const user = vm.extend({ name: z.string().max(1000), cluster: clusterHostsSchema.optional() });
const handle = z.object({ disk: count });

const imageSchema: z.ZodType<ImageFile> = z.lazy(() =>
  z.object({ path, format: z.enum(['raw', 'qcow2']), backing: imageSchema.optional() }),
) as z.ZodType<ImageFile>;
const storedDiskSchema = z.object({
  point: pointNameSchema,
  target: targetSchema,
  size,
  image: imageSchema,
  hashes: z.object({ path, ...listSumsShape }).refine(hasItsSum),
});

const target = z.object({ target: targetSchema });
const inDraft = z.object({ draft: count });
const diskInDraft = inDraft.extend(target.shape);
const blocks = z.object({ first: count, count: count.max(maximumBytes / 32) });

export const repositoryCalls = {
  hello: {
    params: z.object({ protocol: count }),
    result: z.object({
      protocol: count,
      id: z.string().regex(/^[0-9a-f]{8}$/),
      folder: path,
      /** Whether this program has `merge.fold` and `merge.revise`. */
      merges: z.boolean().optional(),
      /** The highest format of a manifest whose disks this program can read and write. Default: 1. */
      manifestFormat: count.optional(),
    }),
  },
  room: {
    /** An earlier program ignores that. */
    params: z.object({ withEncryption: z.boolean().optional() }),
    result: z.object({
      encryption: storageEncryptionSchema.optional(),
      size: count,
      free: count,
      clones: z.boolean(),
      unwritable: errorInfoSchema.optional(),
    }),
  },
  tryWriting: { params: withBytes, result: nothing },
  vms: { params: nothing, result: z.object({ vms: z.array(vmUuidSchema) }) },
  pointNames: { params: vm, result: z.object({ names: z.array(pointNameSchema) }) },
  read: { params: point.extend({ file: insideSchema }), result: withBytes },
  note: { params: point.extend({ note: z.enum(notes), bytes: bytes.optional() }), result: nothing },
  remove: { params: point, result: nothing },
  uses: {
    params: nothing,
    result: z.object({
      uses: z.array(z.object({ user, point: path, mark: path })),
    }),
  },
  noteUse: { params: point.extend({ user }), result: z.object({ isNew: z.boolean() }) },
  endUse: { params: point.extend({ user: vmUuidSchema }), result: nothing },
  /** An earlier program ignores the writer, and reports no others. */
  takeTurn: {
    params: vmAndWriter,
    result: z.object({
      ahead: count,
      others: z.array(z.object({ writer: writerSchema, sign: z.number() })).optional(),
    }),
  },
  endTurn: { params: vmAndWriter, result: nothing },
  changes: {
    params: z.object({
      lists: z.array(path).max(10_000),
      part: z.object({
        first: count,
        blocks: count.max(2 ** 18),
        parts: z.number().int().positive().max(changedParts),
      }),
    }),
    result: z.object({ changed: z.array(z.array(count)) }),
  },
  /** Reports progress: the number of bytes just read. */
  verify: { params: z.object({ disk: storedDiskSchema }), result: nothing },
  /** Programs up to 0.3.0 lack it. */
  cloneAhead: { params: z.object({ last: z.array(storedDiskSchema).max(1000) }), result: nothing },
  /** Reports progress: the share that is done. */
  'merge.fold': {
    params: point.extend({ disks: z.array(storedDiskSchema).max(1000) }),
    result: z.object({ nowRaw: z.array(targetSchema) }),
  },
  'merge.revise': {
    params: point.extend({ bytes, before: sha256Schema, after: sha256Schema }),
    result: nothing,
  },

  'disk.open': { params: z.object({ disk: storedDiskSchema }), result: handle.extend({ size: count }) },
  /** An empty result stands for zeros. */
  'disk.read': {
    params: handle.extend({ offset: size, length: count.max(maximumBytes) }),
    result: withBytes,
  },
  'disk.hashes': { params: handle.extend(blocks.shape), result: withBytes },
  'disk.close': { params: handle, result: nothing },

  'draft.begin': {
    params: vm.extend({
      last: z.array(storedDiskSchema).max(1000),
      longestChain: count.max(1000),
      /** An earlier program compresses nothing. */
      compresses: z.boolean().optional(),
    }),
    result: inDraft.extend({
      bases: z.array(target.extend({ base: z.union([z.object({ size }), z.object({ why: z.string() })]) })),
    }),
  },
  'draft.disk': {
    params: diskInDraft.extend({ size: size.positive() }),
    /** Whether this program has `draft.known` and `draft.job`. */
    result: z.object({ takesJobs: z.boolean().optional() }),
  },
  /** With `omitsZeros`, an empty result may stand for zeros. */
  'draft.hashes': {
    params: diskInDraft.extend({ ...blocks.shape, omitsZeros: z.boolean().optional() }),
    result: withBytes,
  },
  /** See `jobBytes.ts` for both. */
  'draft.known': { params: diskInDraft.extend({ blocks: z.array(count).max(jobBlocks) }), result: withBytes },
  'draft.job': {
    params: diskInDraft.extend({
      blocks: z.array(count).max(jobBlocks),
      marks: z.array(count.max(2 ** 20)).max(jobBlocks),
      bytes,
    }),
    result: nothing,
  },
  /** `bytes`: `count` hashes, then the blocks (`length` bytes). If the blocks are missing, they are zeros. */
  'draft.write': {
    params: diskInDraft.extend({ ...blocks.shape, length: count.max(maximumZeros), bytes }),
    result: nothing,
  },
  'draft.finish': {
    params: diskInDraft.extend({ kind: hashKindSchema.optional() }),
    result: writtenDiskSchema,
  },
  'draft.freeName': {
    params: inDraft.extend({ at: z.number() }),
    result: z.object({ name: pointNameSchema }),
  },
  'draft.add': { params: inDraft.extend({ path: insideSchema, bytes }), result: nothing },
  'draft.publish': { params: inDraft.extend({ name: pointNameSchema }), result: nothing },
  'draft.abandon': { params: inDraft, result: nothing },
} as const;

export type Calls = Record<string, { params: z.ZodType<object>; result: z.ZodType }>;
type RepositoryCall = keyof typeof repositoryCalls;
export type CallParams<K extends RepositoryCall> = z.infer<(typeof repositoryCalls)[K]['params']>;
export type CallResult<K extends RepositoryCall> = z.infer<(typeof repositoryCalls)[K]['result']>;

/** See `verify` and `merge.fold`. */
export const progressType = new ProgressType<number>();

/**
 * Why a call failed: in words for the admin, or as the error of the file system there, which the host then
 * explains.
 */
export const failureSchema = z.union([
  z.object({ info: errorInfoSchema }),
  z.object({ system: z.object({ code: z.string(), path: z.string().optional(), message: z.string() }) }),
]);
export type Failure = z.infer<typeof failureSchema>;
