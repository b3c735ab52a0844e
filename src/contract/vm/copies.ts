import { z } from 'zod';
import { vmUuidSchema } from './vm.ts';

/*
 * A restore, a move from VMware or a start from a replica can leave several copies of one VM, and only one of
 * them may run. That copy "is the VM". The record of copies says which copy that is (`docs/copies.md`).
 *
 * The first half of this file has what hosts and consoles tell each other about copies. The second half, from
 * `generationSchema` on, has what the record of copies stores.
 */

/**
 * One set of disks of a VM, with its definition. A VM that migrates, or fails over on shared storage, remains
 * the same copy. A restore makes a new copy.
 */
export const copySchema = z.object({
  /**
   * On KVM, the ID is `kvm:` followed by the mark of the order that made the copy. A copy that no order made
   * has no mark. On VMware, the ID is `vmware:` followed by the path of the copy's `.vmx` file.
   */
  id: z.string().max(4200),
  /** The host on which the copy was seen. */
  host: z.string().max(200),
});
export type Copy = z.infer<typeof copySchema>;

/** A copy, with the VM that it is a copy of. */
export const namedCopySchema = copySchema.extend({
  /** UUID of the VM. */
  uuid: vmUuidSchema,
  /** Name of the VM. */
  name: z.string().max(1000),
  /** When an outdated copy stopped being the VM, in Unix milliseconds. */
  outdatedAt: z.number().optional(),
});
export type NamedCopy = z.infer<typeof namedCopySchema>;

/** The label of a copy that is not the VM, or that has a rival. Other copies have no label. */
export const copyLabelSchema = namedCopySchema.pick({ id: true, outdatedAt: true }).extend({
  /**
   * `outdated`: another copy is the VM. `disputed`: several copies were made the VM, and an admin has to
   * choose. An unknown value from a newer release is read as `disputed`, which does not write the copy off.
   */
  standing: z.enum(['outdated', 'disputed']).catch('disputed'),
});
export type CopyLabel = z.infer<typeof copyLabelSchema>;

/** True if a VM, as its host reports it, is an outdated copy. */
export const isOutdated = ({ copy }: { copy?: CopyLabel | undefined }): boolean =>
  copy?.standing === 'outdated';

/** An admin's command to stop one particular copy of a VM. */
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
  /** How long ago Minime last started a copy on KVM, if that was since the boot. Earlier releases omit it. */
  startedAgoMs: z.number().nonnegative().optional(),
  /** Set if the copy's VMware host starts it at a boot. */
  autostart: z.literal(true).optional(),
  /** Set if the copy's VMware host does not answer, so that this is the last known state. */
  silent: z.literal(true).optional(),
});
export type Sighting = z.infer<typeof sightingSchema>;

/** A UUID that identifies a generation, an order or a writer. */
const id = z.string().max(36);
const copyId = copySchema.shape.id;

/**
 * One decision that a copy is the VM. A generation has the ID of the order that made it. Times are in
 * Unix milliseconds.
 */
const generationSchema = z.object({
  id,
  copy: copySchema,
  /** When the copy became the VM. */
  at: z.number(),
  /** What made the copy, as a noun for messages, such as "restore" or "move". */
  cause: z.string().max(100),
  /**
   * The restore point that the copy descends from. Any other restore point from before `at` may show another
   * copy of the VM.
   */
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
  /** Set if the VM is to run on `host` after the order. The value is the time when that was recorded. */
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
  /**
   * Set with `next` if the next copy is to run on `host` once it is the VM, even if the order is interrupted.
   */
  startsNext: z.literal(true).optional(),
  /** When an agent found that no process carries the order out any more. */
  interruptedAt: z.number().optional(),
});
export type CopyOrder = z.infer<typeof orderSchema>;

/** Ranks the writes of one entry: the higher `epoch` wins. `writer` is random, and breaks ties. */
export const ballotSchema = z.object({ epoch: z.number().int().nonnegative(), writer: id });
export type Ballot = z.infer<typeof ballotSchema>;

/** An entry keeps at most this many `ancestors`. */
export const keptAncestors = 500;
/** An entry keeps at most this many `former` copies, and as many `rivals`. */
export const keptFormerCopies = 20;

/** A copy that was the VM until a later generation replaced it. */
const formerCopySchema = z.object({
  /** The ID of the copy. If it is absent, the item stands for any copy from before the first generation. */
  id: copyId.optional(),
  /** When the copy stopped being the VM. */
  until: z.number(),
  /** Set if the next generation has overwritten the copy's definition. */
  overwritten: z.literal(true).optional(),
  /** Set if the next generation was the copy's replica. */
  replicated: z.literal(true).optional(),
});

/** What the record of copies stores about one VM. */
export const copyEntrySchema = z.object({
  uuid: vmUuidSchema,
  name: z.string().max(1000),
  ballot: ballotSchema,
  /** The generation that says which copy is the VM. It is absent until an order has made a second copy. */
  current: generationSchema.optional(),
  /** IDs of the generations that this entry supersedes, newest first. */
  ancestors: z.array(id).max(keptAncestors),
  /** The copies that were the VM before, newest first. */
  former: z.array(formerCopySchema).max(keptFormerCopies),
  /** Generations that were written without knowledge of `current`. An admin has to choose. */
  rivals: z.array(generationSchema).max(keptFormerCopies),
  /** The order that is in progress or was interrupted, if there is one. */
  order: orderSchema.optional(),
});
export type CopyEntry = z.infer<typeof copyEntrySchema>;
