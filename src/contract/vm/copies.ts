import { z } from 'zod';
import { vmUuidSchema } from './vm.ts';

/**
 * One set of disks of a VM, with its definition. A failover or a migration keeps the copy; a restore makes a
 * new one.
 */
export const copySchema = z.object({
  /** `kvm:` and the mark in its definition, which an original lacks; or `vmware:` and the path of its `.vmx`. */
  id: z.string().max(4200),
  /** The host on which it was seen. */
  host: z.string().max(200),
});
export type Copy = z.infer<typeof copySchema>;

export const namedCopySchema = copySchema.extend({
  /** UUID of the VM. */
  uuid: vmUuidSchema,
  /** Name of the VM. */
  name: z.string().max(1000),
  /** Until when it was the VM, in Unix milliseconds. */
  outdatedAt: z.number().optional(),
});
export type NamedCopy = z.infer<typeof namedCopySchema>;

/** Marks a copy that is not the VM, or not the only one. */
export const copyLabelSchema = namedCopySchema.pick({ id: true, outdatedAt: true }).extend({
  /**
   * `outdated`: another copy is the VM. `disputed`: several were made the VM, and an admin has to choose. A
   * value of a newer release counts as `disputed`, which claims the least.
   */
  standing: z.enum(['outdated', 'disputed']).catch('disputed'),
});
export type CopyLabel = z.infer<typeof copyLabelSchema>;

export const isOutdated = ({ copy }: { copy?: CopyLabel | undefined }): boolean =>
  copy?.standing === 'outdated';

export const copyStopSchema = z.object({ copy: namedCopySchema, action: z.enum(['shut-down', 'force-off']) });
export type CopyStop = z.infer<typeof copyStopSchema>;

/**
 * The ID of the generation that was current when the admin looked, or empty if the VM had none. An order is
 * refused if another generation has come since.
 */
export const seenGenerationSchema = z.string().max(36).optional();

/**
 * An admin's decision about a copy. `choose` makes the copy the VM. `discard` undefines or unregisters the
 * copy, which leaves its disks.
 */
export const copyDecisionSchema = z.object({
  copy: namedCopySchema,
  what: z.enum(['choose', 'discard']),
  generation: seenGenerationSchema,
});
export type CopyDecision = z.infer<typeof copyDecisionSchema>;

/** The preview of a decision. `notes` says in sentences what the decision loses. */
export const copyPreviewSchema = z.object({ notes: z.array(z.string()), generation: z.string().optional() });
export type CopyPreview = z.infer<typeof copyPreviewSchema>;

/** A copy as a host reports it, with its power state. */
export const sightingSchema = copySchema.extend({
  /**
   * A copy that is paused or being started counts as `on`. `unknown` means that its host cannot read it, or
   * has reported a value of a newer release.
   */
  power: z.enum(['on', 'off', 'unknown']).catch('unknown'),
  /** Set if the copy's VMware host starts it at a boot. */
  autostart: z.literal(true).optional(),
  /** Set if the copy's VMware host does not answer, so that this is the last known state. */
  silent: z.literal(true).optional(),
});
export type Sighting = z.infer<typeof sightingSchema>;

const id = z.string().max(36);
const copyId = copySchema.shape.id;

/**
 * One decision that a copy is the VM. It has the ID of the order that made it. Times are in Unix
 * milliseconds.
 */
const generationSchema = z.object({
  id,
  copy: copySchema,
  at: z.number(),
  /** A noun for messages: "restore", "move". */
  cause: z.string().max(100),
  /** The restore point that the copy descends from. Other points from before `at` may be of another copy. */
  point: z.string().max(100).optional(),
  /** The ID of the copy whose definition this generation has overwritten, as a roll-back does. */
  overwrote: copyId.optional(),
  /** Set if the copy was a replica of the previous copy. It lacks at most this many seconds of writes. */
  lostS: z.number().optional(),
});
export type Generation = z.infer<typeof generationSchema>;

/**
 * Work that may make another copy the VM. A VM has one order at a time. The fields show its stage:
 *
 * | stage | shown by | meaning | what follows |
 * |---|---|---|---|
 * | entered | none of the below | Other orders are refused. The present copy is still the VM. | switching; or the order is removed |
 * | switching | `next` | No copy starts. | switched; or entered, if the switch fails |
 * | switched | `id` is that of the entry's `current` | The new copy is the VM, and may start. | the order is removed |
 * | interrupted, in any stage above | `interruptedAt` | No process carries the order out. | another order replaces it; or an agent removes it after a day, once `next` is decided |
 */
const orderSchema = z.object({
  id,
  cause: generationSchema.shape.cause,
  /** The Linux host that carries the order out. */
  host: copySchema.shape.host,
  /** When the wish was recorded that the VM is to run on `host` after the order. */
  startWishedAt: z.number().optional(),
  /**
   * Another host on which the VM was started during the order. The switch is then refused, because no preview
   * has shown the loss of what the VM wrote there.
   */
  ranOn: copySchema.shape.host.optional(),
  /**
   * The generation that is about to become current. While this is set, no copy starts. If the order is
   * interrupted, the first start decides between the present copy and this one.
   */
  next: generationSchema.optional(),
  /** Set with `next` if that copy is to run on the order's host, however it becomes the VM. */
  startsNext: z.literal(true).optional(),
  /** When an agent found that no process carries the order out any more. */
  interruptedAt: z.number().optional(),
});
export type CopyOrder = z.infer<typeof orderSchema>;

/** Ranks the writes of one entry: the higher `epoch` wins. `writer` is random, and breaks ties. */
export const ballotSchema = z.object({ epoch: z.number().int().nonnegative(), writer: id });
export type Ballot = z.infer<typeof ballotSchema>;

export const keptAncestors = 500;
export const keptFormerCopies = 20;

/** What the record of copies has for one UUID. */
export const copyEntrySchema = z.object({
  uuid: vmUuidSchema,
  name: z.string().max(1000),
  ballot: ballotSchema,
  /** Absent until an order has made a second copy. */
  current: generationSchema.optional(),
  /** IDs of the generations that this entry supersedes, newest first. */
  ancestors: z.array(id).max(keptAncestors),
  /**
   * The copies that were the VM before, newest first, and until when. An item without `id` stands for
   * whatever was there before the first generation. `overwritten` is set if the next generation has
   * overwritten the copy's definition, and `replicated` if the next generation was the copy's replica.
   */
  former: z
    .array(
      z.object({
        id: copyId.optional(),
        until: z.number(),
        overwritten: z.literal(true).optional(),
        replicated: z.literal(true).optional(),
      }),
    )
    .max(keptFormerCopies),
  /** Generations that were written without knowledge of `current`. An admin has to choose. */
  rivals: z.array(generationSchema).max(keptFormerCopies),
  order: orderSchema.optional(),
});
export type CopyEntry = z.infer<typeof copyEntrySchema>;
