import { z } from 'zod';
import { vmUuidSchema } from './vm.ts';
/** One set of disks of a VM, with its definition. A failover or a migration keeps the copy; a restore makes a new one. */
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
  /** `outdated`: another copy is the VM. `disputed`: several were made the VM, and an admin has to choose. */
  standing: z.enum(['outdated', 'disputed']).catch('disputed'),
});
export type CopyLabel = z.infer<typeof copyLabelSchema>;

export const isOutdated = ({ copy }: { copy?: CopyLabel | undefined }): boolean =>
  copy?.standing === 'outdated';

export const copyStopSchema = z.object({ copy: namedCopySchema, action: z.enum(['shut-down', 'force-off']) });
export type CopyStop = z.infer<typeof copyStopSchema>;

/** The generation that was the VM when the admin looked; empty if it had none. Work is refused if another has come since. */
export const seenGenerationSchema = z.string().max(36).optional();

/** `choose`: make it the VM. `discard`: undefine or unregister it, which leaves its disks. */
export const copyDecisionSchema = z.object({
  copy: namedCopySchema,
  what: z.enum(['choose', 'discard']),
  generation: seenGenerationSchema,
});
export type CopyDecision = z.infer<typeof copyDecisionSchema>;

/** `notes`: what the decision loses, in sentences. */
export const copyPreviewSchema = z.object({ notes: z.array(z.string()), generation: z.string().optional() });
export type CopyPreview = z.infer<typeof copyPreviewSchema>;

export const sightingSchema = copySchema.extend({
  /** `on`: also paused or being started. `unknown`: its host cannot read it. */
  power: z.enum(['on', 'off', 'unknown']).catch('unknown'),
  /** Set if its VMware host starts it at a boot. */
  autostart: z.literal(true).optional(),
  /** Set if its VMware host does not answer, so that this is its last known state. */
  silent: z.literal(true).optional(),
});
export type Sighting = z.infer<typeof sightingSchema>;

const id = z.string().max(36);
const copyId = copySchema.shape.id;

/** One decision that a copy is the VM. Times in Unix milliseconds. */
const generationSchema = z.object({
  id,
  copy: copySchema,
  at: z.number(),
  /** A noun for messages: "restore", "move". */
  cause: z.string().max(100),
  /** The restore point that it descends from. Others from before `at` may be of another copy. */
  point: z.string().max(100).optional(),
  /** The copy whose definition it has overwritten, as a roll-back does. */
  overwrote: copyId.optional(),
  /** Set if it was a replica of the copy before: the seconds of writes that it lacks at most. */
  lostS: z.number().optional(),
});
export type Generation = z.infer<typeof generationSchema>;

/** Work that may make another copy the VM. A VM has one at a time. */
const orderSchema = z.object({
  id,
  cause: generationSchema.shape.cause,
  /** The Linux host that carries it out. */
  host: copySchema.shape.host,
  /** When it was recorded that the VM is to run there afterwards. */
  startWishedAt: z.number().optional(),
  /** Another host on which the VM was started meanwhile. No preview has shown the loss of what it wrote there. */
  ranOn: copySchema.shape.host.optional(),
  /** While this is set, no copy starts. If the order is interrupted, the first start decides between the two. */
  next: generationSchema.optional(),
  /** Set with `next` if that copy is to run on the order's host, however it becomes the VM. */
  startsNext: z.literal(true).optional(),
  /** When it was found that nobody carries it out any more. */
  interruptedAt: z.number().optional(),
});
export type CopyOrder = z.infer<typeof orderSchema>;

/** Orders the writes of one entry. `writer` is random, and breaks ties. */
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
  /** Until when other copies were the VM, newest first. Without `id`: whatever was there before the first generation. */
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
