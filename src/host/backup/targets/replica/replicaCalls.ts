import { z } from 'zod';
import { errorInfoSchema } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { diskTargetSchema, passBaseSchema } from '../../../replicas/records.ts';
import { jobBlocks } from '../../images/jobs/job.ts';
import { mostJobBytes } from '../remote/jobBytes.ts';
import { RepositoryConnection } from '../remote/repositoryConnection.ts';

export const mostReplicaDisks = 64;
/** The blocks in a window, which is what one `data` call covers: 1 GiB. */
export const windowBlocks = 16_384;

const count = z.number().int().nonnegative();
const nothing = z.object({});
const vm = z.object({ uuid: vmUuidSchema });
const disk = vm.extend({ target: diskTargetSchema });
const blocks = disk.extend({ blocks: z.array(count).min(1).max(jobBlocks) });
const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length <= mostJobBytes);

/**
 * The calls that the sender of one host makes to the receiver that it starts on another. A pass is `begin`,
 * `open`, any number of `data`, `known` and `job`, and then `commit` or `end`. Calls may be added, but not
 * changed.
 */
export const replicaCalls = {
  /**
   * Returns the least free room beside these paths, in bytes. Rejects if a replica could not get the paths.
   * `has` is true if the receiver already has a replica of the VM, or a seed.
   */
  room: {
    params: vm.extend({ paths: z.array(z.string().max(4096)).min(1).max(mostReplicaDisks) }),
    result: z.object({ free: z.number(), has: z.boolean() }),
  },
  /** Makes the receiver note its own time, to which a following `unchanged` refers. */
  look: {
    params: nothing,
    result: z.object({
      /** The UUIDs of the VMs whose replicas were found changed or missing. */
      doubted: z.array(z.string()).max(10_000).optional(),
    }),
  },
  /**
   * Reports that these VMs have written nothing from their `pass` until after the last `look`. `lacking`
   * lists the UUIDs of those whose replica is not of that pass, or could not start.
   */
  unchanged: {
    params: z.object({ vms: z.array(vm.extend({ pass: z.uuid() })).max(10_000) }),
    result: z.object({ lacking: z.array(z.string()) }),
  },
  /**
   * Begins a pass: the receiver notes its own time, and holds the replica's lock until `commit` or `end`.
   * `digest` is that of the definition that the receiver has. `ageMs` is absent unless the replica could
   * start.
   */
  begin: {
    params: vm.extend({ generation: z.uuid() }),
    result: z.object({
      base: passBaseSchema.optional(),
      digest: z.string(),
      ageMs: z.number().optional(),
      /** The storage of the replica is missing or broken, so the pass cannot go on. */
      fault: errorInfoSchema.optional(),
    }),
  },
  /**
   * Opens the images for these disks. The sender omits `definition` if it has the digest that `begin`
   * returned. `keepsBase` is false if the base from `begin` no longer holds, as when the VM has other disks
   * now.
   */
  open: {
    params: vm.extend({
      definition: z.string().optional(),
      disks: z
        .array(z.object({ target: diskTargetSchema, size: count.min(1).max(2 ** 46) }))
        .min(1)
        .max(mostReplicaDisks),
    }),
    result: z.object({ keepsBase: z.boolean() }),
  },
  /** Returns the blocks of a window that may hold anything but zeros, counted from `first`. */
  data: {
    params: disk.extend({ first: count }),
    result: z.object({
      ranges: z.array(z.object({ start: count, end: count.max(windowBlocks) })).max(windowBlocks),
    }),
  },
  /**
   * Returns the hashes of these blocks in the replica, and with `withPrints` the fingerprints of their
   * pieces. `areZeros` says that the source has holes there, so the receiver need not read what it has.
   */
  known: {
    params: blocks.extend({ withPrints: z.boolean(), areZeros: z.boolean().optional() }),
    result: z.object({ bytes }),
  },
  /**
   * Sends the pieces of these blocks that differ. `marks` says for each block which pieces, or that it is
   * zeros.
   */
  job: { params: blocks.extend({ marks: z.array(count).max(jobBlocks), bytes }), result: nothing },
  /**
   * Resolves once the pass is on stable storage. `isMixed` is true if the sender has found changes that
   * earlier passes missed, so that the replica is no state of the VM.
   */
  commit: {
    params: vm.extend({ base: passBaseSchema, isMixed: z.boolean() }),
    result: z.object({ pass: z.uuid(), isReady: z.boolean() }),
  },
  /** Keeps the pass open while the sender still waits for its source. */
  goOn: { params: vm, result: nothing },
  /** Ends the pass without a commit. */
  end: { params: vm, result: nothing },
} as const;

export type ReplicaParams<K extends keyof typeof replicaCalls> = z.infer<(typeof replicaCalls)[K]['params']>;
export type ReplicaPeer = Pick<RepositoryConnection<typeof replicaCalls>, 'ask' | 'close'>;
