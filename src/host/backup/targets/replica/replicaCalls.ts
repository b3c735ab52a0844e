import { z } from 'zod';
import { errorInfoSchema } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { diskTargetSchema, passBaseSchema } from '../../../replicas/records.ts';
import { jobBlocks } from '../../images/jobs/job.ts';
import { mostJobBytes } from '../remote/jobBytes.ts';
import { RepositoryConnection } from '../remote/repositoryConnection.ts';

export const mostReplicaDisks = 64;
/** The number of blocks in a window. A window is the 1 GiB of a disk that one `data` call covers. */
export const windowBlocks = 16_384;

const count = z.number().int().nonnegative();
const nothing = z.object({});
const vm = z.object({ uuid: vmUuidSchema });
const disk = vm.extend({ target: diskTargetSchema });
const blocks = disk.extend({ blocks: z.array(count).min(1).max(jobBlocks) });
const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length <= mostJobBytes);

/**
 * The calls that the sender of one host makes to the receiver that it starts on another host. `receiver.ts`
 * answers them. Hosts may run different releases, so calls may be added, but not changed.
 *
 * - `room` helps the sender to choose a peer.
 * - `look` and then `unchanged` renew the replicas of VMs that have written nothing, without a pass.
 * - A pass is `begin`, `open`, any number of `data`, `known` and `job`, and then `commit` or `end`.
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
   * Reports that each of these VMs has written nothing between the pass with the ID `pass` and the last
   * `look`. `lacking` has the UUIDs of the VMs whose replica is from another pass, or could not start.
   */
  unchanged: {
    params: z.object({ vms: z.array(vm.extend({ pass: z.uuid() })).max(10_000) }),
    result: z.object({ lacking: z.array(z.string()) }),
  },
  /** Begins a pass: the receiver notes its own time, and holds the replica's lock until `commit` or `end`. */
  begin: {
    params: vm.extend({ generation: z.uuid() }),
    result: z.object({
      /** What the last pass of this generation has left. Without a base, all blocks must be compared. */
      base: passBaseSchema.optional(),
      /** The digest of the definition that the receiver has. */
      digest: z.string(),
      /** The age of the replica. Absent unless the replica could start. */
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
   * Returns the hashes of these blocks in the replica, encoded as `bytes`. `withPrints` adds a fingerprint of
   * each piece of a block, so that the sender can leave out the pieces that are the same. `areZeros` says
   * that the source has holes at these blocks, so the receiver need not read its own data.
   */
  known: {
    params: blocks.extend({ withPrints: z.boolean(), areZeros: z.boolean().optional() }),
    result: z.object({ bytes }),
  },
  /**
   * Sends the pieces of these blocks that differ. `marks` has one number for each block, which says which of
   * its pieces are in `bytes`, or that the block is all zeros now.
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
