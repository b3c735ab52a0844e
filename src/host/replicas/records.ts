import { join } from 'node:path';
import { z } from 'zod';
import { vmUuidSchema } from '../../contract/vm/vm.ts';
import { type Host } from '../host.ts';
import { mkdir, rm, stat } from '../util/files.ts';
import { namesIn, readJsonIfExists } from '../util/filesIfThere.ts';
import { writeStored } from '../util/storedFile.ts';

/* What a host remembers of replicas on its system disk. Times are Unix milliseconds of its own clock. */

export const diskTargetSchema = z.string().regex(/^[a-z0-9]{1,32}$/);
const count = z.number().int().nonnegative();
const disk = z.object({ target: diskTargetSchema, path: z.string() });
export type LocalDiskFile = z.infer<typeof disk>;

const vm = z.object({
  format: z.literal(1),
  uuid: vmUuidSchema,
  name: z.string(),
  /** Its files lie on disks that were mounted at these folders. */
  mountPoints: z.array(z.string()).optional(),
});

/** What the next pass builds on. The receiver keeps it, so that it changes together with the data. */
export const passBaseSchema = z.object({
  checkpoint: z
    .string()
    .regex(/^[a-z0-9-]{1,64}$/)
    .nullable(),
  tracked: z.record(diskTargetSchema, z.string().max(4200)),
  /** See `WriteMark`. */
  run: z.string().max(100),
  /** The block, counted through all disks, up to which a comparison has come. */
  cursor: count.optional(),
  /** True if the blocks beyond it may differ, so that the pass is no state of the VM. */
  isBehind: z.boolean(),
  /** This is 0 while the replica has never been compared as a whole. */
  comparedAt: z.number(),
  /** The VM was off, and had no snapshots: the replica lacked nothing. */
  isAll: z.boolean().optional(),
});
export type PassBase = z.infer<typeof passBaseSchema>;

/** With the time of the boot, a later step of the clock shows. */
export const momentSchema = z.object({ at: z.number(), bootId: z.string(), bootedAt: z.number() });
export type Moment = z.infer<typeof momentSchema>;

const fileId = z.string().regex(/^[0-9a-f]{8}$/);
/** An image has an `id` of its own if another one for the same disk had to stay while it was made. */
const heldDisk = disk.extend({ size: count, id: fileId.optional() });
export type HeldDisk = z.infer<typeof heldDisk>;

/** The length of an image's file in bytes, and its time of modification. ESXi tells no inode. */
const stampSchema = z.object({ size: count, at: z.number(), inode: z.number().optional() });
export type ImageStamp = z.infer<typeof stampSchema>;

export const heldSchema = vm.extend({
  /** In the names of its files, so that no other file passes for one. */
  id: fileId,
  from: z.string(),
  generation: z.string(),
  /** False while its images are no state of the VM. Writes then bypass the log. */
  isReady: z.boolean(),
  disks: z.array(heldDisk),
  /** Passes work toward this while the VM has other disks, or another generation, than the state that can start. */
  next: z.object({ generation: z.string(), disks: z.array(heldDisk) }).optional(),
  /** These files belong to no state, and are yet to be deleted. */
  leftovers: z.array(z.string()).optional(),
  /** What the last pass has left of each image, by its file. Release 0.4.1 recorded none. */
  stamps: z.record(z.string(), stampSchema).optional(),
  /** True while the images that bypass the log may be newer than their stamps. */
  isWritten: z.boolean().optional(),
  /** Why its images cannot be trusted now, in a sentence. */
  doubt: z.string().optional(),
  pass: z.string(),
  /** It has all that was written before. While it is not ready: when it was last worked on. */
  moment: momentSchema,
  /** Signed, as on a quorum disk. */
  definition: z.string().optional(),
  /** Where the VM is, if on ESXi. `from` is the keeper then. */
  vmware: z.object({ host: z.string(), vmx: z.string() }).optional(),
  base: passBaseSchema.optional(),
  /** `mustApply`: these bytes of the log end in a state of the VM, and the images may have a part of them. */
  log: z.object({ bytes: count, mustApply: z.boolean() }),
  /** Set while it becomes the copy with this mark. `isPlaced`: its images have the paths of the disks. */
  taken: z
    .object({ mark: z.string(), isMove: z.boolean(), resumes: z.boolean().optional(), isPlaced: z.boolean() })
    .optional(),
});
export type Held = z.infer<typeof heldSchema>;

export const canStart = (held: Held | undefined): boolean =>
  held?.isReady === true && held.doubt === undefined;

export const disksInWork = ({ disks, next }: Held): HeldDisk[] => next?.disks ?? disks;
export const generationInWork = ({ generation, next }: Held): string => next?.generation ?? generation;

/** What old disks need to start: their signed `definition`. `at` is when they were last written. */
const oldStateSchema = z.object({
  id: fileId,
  definition: z.string(),
  at: z.number(),
  hasSnapshots: z.boolean(),
});
export type OldState = z.infer<typeof oldStateSchema>;

const sourceSchema = vm.extend({
  copyId: z.string(),
  disks: z.array(disk),
  peer: z.string().optional(),
  /** The time of modification that each disk had at a recent pass, by its path. It can only have grown since. */
  writtenAt: z.record(z.string(), z.number()).optional(),
  /** Set from just before an outdated copy is undefined until its disks are set aside. */
  retiring: oldStateSchema.optional(),
  /** Set from before its disks get overlays. `mark`: of the new copy. `definition`: as of its departure. */
  move: z
    .object({
      to: z.string(),
      moment: momentSchema,
      xml: z.string(),
      base: passBaseSchema.optional(),
      mark: z.string().optional(),
      definition: z.string().optional(),
    })
    .optional(),
});
export type ReplicaSource = z.infer<typeof sourceSchema>;

const oldSchema = vm.extend({
  /** One for each failover. `isSeed`: no replica was made of it yet. */
  sets: z.array(
    z.object({
      disks: z.array(disk.extend({ file: z.string() })),
      until: z.number(),
      isSeed: z.boolean(),
      state: oldStateSchema.optional(),
      keptBecause: z.string().optional(),
      /** Set while they become the copy with this mark. */
      takenAs: z.string().optional(),
    }),
  ),
});
export type OldDisks = z.infer<typeof oldSchema>;

export type OldSet = OldDisks['sets'][number];

export const replicasFolder = (host: Host): string => join(host.paths.state, 'replicas');

/** One file for each VM. */
class Records<T extends { uuid: string }> {
  readonly #kind: string;
  readonly #schema: z.ZodType<T>;
  readonly #known = new WeakMap<Host['paths'], { mtimeMs: number; all: readonly T[] }>();

  constructor(kind: string, schema: z.ZodType<T>) {
    this.#kind = kind;
    this.#schema = schema;
  }

  /** A damaged one counts as none: nothing starts without its record. */
  read(host: Host, uuid: string): Promise<T | undefined> {
    return readJsonIfExists(this.#path(host, uuid), this.#schema);
  }

  /** Each write renames a file, so the time of the folder tells whether to read again. It may be as coarse as a second. */
  async all(host: Host): Promise<readonly T[]> {
    const now = host.clock.now();
    const { mtimeMs = Number.NaN } = (await stat(replicasFolder(host)).catch(() => undefined)) ?? {};
    const known = this.#known.get(host.paths);
    if (known?.mtimeMs === mtimeMs) return known.all;
    const all = await this.#readAll(host);
    if (now - mtimeMs > 2000) this.#known.set(host.paths, { mtimeMs, all });
    return all;
  }

  async #readAll(host: Host): Promise<T[]> {
    const names = (await namesIn(replicasFolder(host)))
      .filter((name) => name.slice(36) === `.${this.#kind}.json`)
      .sort();
    return (await Promise.all(names.map((name) => this.read(host, name.slice(0, 36))))).filter(
      (each) => each !== undefined,
    );
  }

  async write(host: Host, record: T): Promise<T> {
    await mkdir(replicasFolder(host), { recursive: true, mode: 0o700 });
    await writeStored(this.#path(host, record.uuid), this.#schema, record);
    return record;
  }

  remove(host: Host, uuid: string): Promise<void> {
    return rm(this.#path(host, uuid), { force: true });
  }

  #path(host: Host, uuid: string): string {
    return join(replicasFolder(host), `${uuid}.${this.#kind}.json`);
  }
}

/** Replicas of the VMs of other hosts. Changed under `replicaLock`. */
export const heldReplicas = new Records('held', heldSchema);
/** This host's own replicated VMs. Changed under `disksLock`. */
export const replicaSources = new Records('source', sourceSchema);
/** What failovers have left here. Changed under `replicaLock`. */
export const oldDisks = new Records('old', oldSchema);
