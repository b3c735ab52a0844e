import { z } from 'zod';
import { errorInfoSchema } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { diskTargetSchema, passBaseSchema } from '../../../replicas/records.ts';
import { jobBlocks } from '../../images/jobs/job.ts';
import { mostJobBytes } from '../remote/jobBytes.ts';
import { RepositoryConnection } from '../remote/repositoryConnection.ts';

export const mostReplicaDisks = 64;
/** Of one question about allocation: 1 GiB. */
export const windowBlocks = 16_384;

const count = z.number().int().nonnegative();
const nothing = z.object({});
const vm = z.object({ uuid: vmUuidSchema });
const disk = vm.extend({ target: diskTargetSchema });
const blocks = disk.extend({ blocks: z.array(count).min(1).max(jobBlocks) });
const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length <= mostJobBytes);

/** Between the sender of one host and the receiver that it starts on another. Calls may be added, but not changed. */
export const replicaCalls = {
  /** The least free room beside these paths. Rejects if a replica could not get them. `has`: there is one, or its seed. */
  room: {
    params: vm.extend({ paths: z.array(z.string().max(4096)).min(1).max(mostReplicaDisks) }),
    result: z.object({ free: z.number(), has: z.boolean() }),
  },
  /** Notes the time for `unchanged`. */
  look: {
    params: nothing,
    result: z.object({
      /** The UUIDs of the VMs whose replicas were found changed or missing. */
      doubted: z.array(z.string()).max(10_000).optional(),
    }),
  },
  /** These VMs have written nothing from their `pass` until after the last `look`. `lacking`: their replica is not of that pass. */
  unchanged: {
    params: z.object({ vms: z.array(vm.extend({ pass: z.uuid() })).max(10_000) }),
    result: z.object({ lacking: z.array(z.string()) }),
  },
  /** Notes the time, and holds the replica until `commit` or `end`. `ageMs`: absent unless it could start. */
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
  /** `definition`: unless it has that digest. `keepsBase`: false if the disks are others now. */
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
  /** The blocks of a window that may hold anything but zeros, counted from `first`. */
  data: {
    params: disk.extend({ first: count }),
    result: z.object({
      ranges: z.array(z.object({ start: count, end: count.max(windowBlocks) })).max(windowBlocks),
    }),
  },
  /** `areZeros` says that the source has holes there, so the receiver need not read what it has. */
  known: {
    params: blocks.extend({ withPrints: z.boolean(), areZeros: z.boolean().optional() }),
    result: z.object({ bytes }),
  },
  job: { params: blocks.extend({ marks: z.array(count).max(jobBlocks), bytes }), result: nothing },
  /** Resolves once the pass is on stable storage. `isMixed`: earlier passes have missed changes. */
  commit: {
    params: vm.extend({ base: passBaseSchema, isMixed: z.boolean() }),
    result: z.object({ pass: z.uuid(), isReady: z.boolean() }),
  },
  /** The sender still waits for its source. */
  goOn: { params: vm, result: nothing },
  end: { params: vm, result: nothing },
} as const;

export type ReplicaParams<K extends keyof typeof replicaCalls> = z.infer<(typeof replicaCalls)[K]['params']>;
export type ReplicaPeer = Pick<RepositoryConnection<typeof replicaCalls>, 'ask' | 'close'>;
