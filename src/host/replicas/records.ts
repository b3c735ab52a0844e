import { join } from 'node:path';
import { z } from 'zod';
import { vmUuidSchema } from '../../contract/vm/vm.ts';
import { type Host } from '../host.ts';
import { mkdir, rm, stat } from '../util/files.ts';
import { namesIn, readJsonIfExists } from '../util/filesIfThere.ts';
import { writeStored } from '../util/storedFile.ts';

/*
 * The records of replicas that a host keeps on its system disk. A VM can have three kinds:
 *
 * - `Held` describes a replica that this host stores as a receiver.
 * - `ReplicaSource` describes a VM that this host has and replicates.
 * - `OldDisks` lists the disks that the VM had on this host before a failover.
 *
 * Their schemas come first, and then the class that reads and writes the files. Times are Unix milliseconds
 * of this host's own clock.
 */

/** The name of a disk within its VM, such as `vda`. */
export const diskTargetSchema = z.string().regex(/^[a-z0-9]{1,32}$/);
const count = z.number().int().nonnegative();
const disk = z.object({ target: diskTargetSchema, path: z.string() });
export type LocalDiskFile = z.infer<typeof disk>;

/** The fields that all three kinds of records have. */
const commonFields = z.object({
  format: z.literal(1),
  uuid: vmUuidSchema,
  name: z.string(),
  /** The folders at which the disks with this record's files were mounted. See `mountPoints.ts`. */
  mountPoints: z.array(z.string()).optional(),
});

/** What the next pass builds on. The receiver stores the base, so that base and images change together. */
export const passBaseSchema = z.object({
  /** The checkpoint from which the sender's changes are tracked, or null if there is none. */
  checkpoint: z
    .string()
    .regex(/^[a-z0-9-]{1,64}$/)
    .nullable(),
  /** The disks that the checkpoint covers, each with its image. */
  tracked: z.record(diskTargetSchema, z.string().max(4200)),
  /** Identifies one run of the VM, from a start to the next. On ESXi, each pass has a new one. */
  run: z.string().max(100),
  /** The block that a comparison in progress has reached, counted through all disks. */
  cursor: count.optional(),
  /** True if the blocks beyond `cursor` may differ from the VM's, so that the pass is no state of the VM. */
  isBehind: z.boolean(),
  /** When the replica was last compared as a whole, or 0 if it never was. */
  comparedAt: z.number(),
  /** True if the VM was off and had no snapshots, so that the replica lacked nothing. */
  isAll: z.boolean().optional(),
});
export type PassBase = z.infer<typeof passBaseSchema>;

/**
 * A time, with the boot in which it was read. Setting the clock shifts `bootedAt`, so two moments of one boot
 * reveal whether the clock was set between them.
 */
export const momentSchema = z.object({ at: z.number(), bootId: z.string(), bootedAt: z.number() });
export type Moment = z.infer<typeof momentSchema>;

const fileId = z.string().regex(/^[0-9a-f]{8}$/);
/**
 * One image of a replica. `id` becomes a part of its file name. It is set only if the image was made beside
 * an earlier image of the same disk, and so needed another name.
 */
const heldDisk = disk.extend({ size: count, id: fileId.optional() });
export type HeldDisk = z.infer<typeof heldDisk>;

/**
 * The stamp of an image (see `proof.ts`): the length of its file in bytes, and its time of modification. ESXi
 * reports no inode.
 */
const stampSchema = z.object({ size: count, at: z.number(), inode: z.number().optional() });
export type ImageStamp = z.infer<typeof stampSchema>;

/**
 * The record of a replica, which its receiver keeps. Several of these states can hold at once.
 *
 * | state | meaning | what follows |
 * |---|---|---|
 * | not `isReady` | The images are no state of the VM. | The pass that completes the comparison makes it ready. |
 * | `isReady` | The images are a state of the VM, and can start. | Passes write through the log. If they find untracked changes, it is not ready again. |
 * | `log.bytes` without `log.mustApply` | The log holds the first slices of a comparison. The images still have the last state. | The pass that completes the comparison sets `log.mustApply`. |
 * | `log.mustApply` | A pass is committed, but the images may have only a part of it. | The log is applied before the next pass writes, and before a start. |
 * | `next` | A state with other disks, or of another generation, is being collected. | It replaces the last state when it is whole. A start deletes it. |
 * | `doubt` | The images do not match the record, or their storage fails. It cannot start. | The doubt ends if the right images return. A pass that finds them changed makes it not ready. |
 * | `taken` | An order is making it the VM. | It becomes the VM's disks, or a replica again. |
 */
export const heldSchema = commonFields.extend({
  /** A random part of the names of the replica's files, so that no other file is mistaken for one of them. */
  id: fileId,
  /** The host that sends the passes. */
  from: z.string(),
  /** The generation of the VM that the images belong to. Empty for a seed, which no pass has reached yet. */
  generation: z.string(),
  /** False while its images are no state of the VM. Writes then bypass the log. */
  isReady: z.boolean(),
  disks: z.array(heldDisk),
  /**
   * The state that passes collect while the VM has other disks, or another generation, than the state that
   * can start.
   */
  next: z.object({ generation: z.string(), disks: z.array(heldDisk) }).optional(),
  /** These files belong to no state, and are yet to be deleted. */
  leftovers: z.array(z.string()).optional(),
  /** The stamp that the last pass left on each image, by its file. Records of release 0.4.1 have none. */
  stamps: z.record(z.string(), stampSchema).optional(),
  /** True while the images that bypass the log may be newer than their stamps. */
  isWritten: z.boolean().optional(),
  /** Why its images cannot be trusted now, in a sentence. */
  doubt: z.string().optional(),
  /** A random ID of the pass that made this state. A renewal counts only if it names this ID. */
  pass: z.string(),
  /**
   * The replica has all that the VM wrote before this moment. While the replica is not ready, this is when it
   * was last worked on.
   */
  moment: momentSchema,
  /** The VM's definition, signed as on a quorum disk. */
  definition: z.string().optional(),
  /** Set if the VM is on ESXi: its host and its `.vmx`. `from` then names the keeper. */
  vmware: z.object({ host: z.string(), vmx: z.string() }).optional(),
  base: passBaseSchema.optional(),
  /**
   * `bytes` is the committed length of the log. `mustApply` has two uses:
   * - If the log has bytes, they end in a state of the VM, and the images may already have a part of them.
   * - If the log is empty, Minime is changing the images directly, so that they need new stamps.
   */
  log: z.object({ bytes: count, mustApply: z.boolean() }),
  /**
   * Set while an order makes the replica the copy with this `mark`. In a move, `isPlaced` becomes true once
   * the images have the paths of the disks, and `resumes` says whether the VM is resumed after it arrives.
   */
  taken: z
    .object({ mark: z.string(), isMove: z.boolean(), resumes: z.boolean().optional(), isPlaced: z.boolean() })
    .optional(),
});
export type Held = z.infer<typeof heldSchema>;

export const canStart = (held: Held | undefined): boolean =>
  held?.isReady === true && held.doubt === undefined;

/** Returns the disks that passes write to: those of the next state, if one is being collected. */
export const disksInWork = ({ disks, next }: Held): HeldDisk[] => next?.disks ?? disks;
export const generationInWork = ({ generation, next }: Held): string => next?.generation ?? generation;

/**
 * What a set of old disks needs to be started: the `id` by which an admin chooses it, and the VM's signed
 * `definition`. `at` is when the disks were last written.
 */
const oldStateSchema = z.object({
  id: fileId,
  definition: z.string(),
  at: z.number(),
  hasSnapshots: z.boolean(),
});
export type OldState = z.infer<typeof oldStateSchema>;

/** What a host records of a replicated VM of its own, so that it knows the disks after a failover or move. */
const sourceSchema = commonFields.extend({
  /** The ID of the VM's copy on this host, as the record of copies has it. */
  copyId: z.string(),
  disks: z.array(disk),
  /** The host that stores the replica. */
  peer: z.string().optional(),
  /**
   * The time of modification that each disk had at a recent pass, by its path. A disk whose time is earlier
   * than this has been set back.
   */
  writtenAt: z.record(z.string(), z.number()).optional(),
  /** The path of a disk that was cut short while this copy ran. No pass is made from the copy any more. */
  cutShort: z.string().optional(),
  /** Set from just before an outdated copy is undefined until its disks are set aside. */
  retiring: oldStateSchema.optional(),
  /** Set during a move of the VM to its replica, from before the disks get overlays. */
  move: z
    .object({
      /** The host that the VM moves to. */
      to: z.string(),
      /** The moment of the disks below the overlays. Those disks become the replica after the move. */
      moment: momentSchema,
      /** The VM's XML without overlays. */
      xml: z.string(),
      /** The base of the disks below the overlays. */
      base: passBaseSchema.optional(),
      /** The mark of the new copy on the host `to`. */
      mark: z.string().optional(),
      /** The VM's definition at its departure. */
      definition: z.string().optional(),
    })
    .optional(),
});
export type ReplicaSource = z.infer<typeof sourceSchema>;

const oldSchema = commonFields.extend({
  /** Each failover leaves one set of disks. */
  sets: z.array(
    z.object({
      /** `path` is where the VM had the disk, and `file` is where the disk lies now. */
      disks: z.array(disk.extend({ file: z.string() })),
      /** The set is kept until this time. 0 means that an admin has requested its deletion. */
      until: z.number(),
      /** True while a replica is yet to be made from the set, so that only differences need to be sent. */
      isSeed: z.boolean(),
      /** Absent if the VM's definition was not kept. The set then cannot be started. */
      state: oldStateSchema.optional(),
      /** Says why the set is kept although `until` has passed. */
      keptBecause: z.string().optional(),
      /** Set while an order makes these disks the copy with this mark. */
      takenAs: z.string().optional(),
    }),
  ),
});
export type OldDisks = z.infer<typeof oldSchema>;

export type OldSet = OldDisks['sets'][number];

export const replicasFolder = (host: Host): string => join(host.paths.state, 'replicas');

const uuidLength = 36;
/** The time of modification of a folder may be as coarse as a second, so it is trusted only at this age. */
const settledAfterMs = 2000;

/** The records of one kind. Each VM has its own file, `UUID.KIND.json`. */
class Records<T extends { uuid: string }> {
  readonly #kind: string;
  readonly #schema: z.ZodType<T>;
  /** All records as last read, with the folder's time then. One process may run several simulated hosts. */
  readonly #cache = new WeakMap<Host['paths'], { mtimeMs: number; all: readonly T[] }>();

  constructor(kind: string, schema: z.ZodType<T>) {
    this.#kind = kind;
    this.#schema = schema;
  }

  /** A damaged record counts as none. That is safe, because nothing starts without its record. */
  read(host: Host, uuid: string): Promise<T | undefined> {
    return readJsonIfExists(this.#path(host, uuid), this.#schema);
  }

  /**
   * Returns all records, from a cache if possible. Each write renames a file, so the folder's time of
   * modification shows whether to read again.
   */
  async all(host: Host): Promise<readonly T[]> {
    const now = host.clock.now();
    // If `stat` fails, NaN matches no cached time, so the records are read anew.
    const mtimeMs = (await stat(replicasFolder(host)).catch(() => undefined))?.mtimeMs ?? Number.NaN;
    const cached = this.#cache.get(host.paths);
    if (cached?.mtimeMs === mtimeMs) return cached.all;
    const all = await this.#readAll(host);
    if (now - mtimeMs > settledAfterMs) this.#cache.set(host.paths, { mtimeMs, all });
    return all;
  }

  async #readAll(host: Host): Promise<T[]> {
    const names = (await namesIn(replicasFolder(host)))
      .filter((name) => name.slice(uuidLength) === `.${this.#kind}.json`)
      .sort();
    const records = await Promise.all(names.map((name) => this.read(host, name.slice(0, uuidLength))));
    return records.filter((record) => record !== undefined);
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
/** The disks that this host's VMs had before a failover. Changed under `replicaLock`. */
export const oldDisks = new Records('old', oldSchema);
