import type { Disk } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import type { SnapshotOptions } from '../source.ts';
import { BitmapNotes, runOf } from './bitmapNotes.ts';
import { Checkpoints, hasSnapshots } from './checkpoints.ts';
import { jobDiskOf, type VmDisk } from './jobXml.ts';
import { addBitmap, exportChanges, inMemory, isRecording, removeBitmaps } from './memoryBitmaps.ts';
import { isRefusal, Monitor, type QemuNode } from './monitor.ts';
import type { ReadDeps } from './pacedView.ts';
import { imageIn, trackedImageOf } from './trackedImage.ts';
import { doubtOf, lostForSnapshots, lostWithMemory, placeOf } from './trackingPlan.ts';

/** What libvirt's job is to do about the bitmaps in images. */
export interface JobTracking {
  checkpoint: string | null;
  last: { name: string; disks: readonly VmDisk[] } | undefined;
}

/**
 * The change tracking of a running VM during one backup or pass: by libvirt's checkpoints where an image can
 * store a bitmap, and otherwise in QEMU's memory. Call `prepare`, begin the job, then call `begun`.
 */
export class Tracking {
  /** Why a disk is read whole, by target. */
  readonly doubts = new Map<string, string>();
  /** Disks whose changes come from a bitmap in memory, with the node that has it. */
  readonly fromMemory = new Map<string, QemuNode>();
  readonly #deps: ReadDeps;
  readonly #uuid: string;
  readonly #run: string;
  readonly #options: SnapshotOptions;
  readonly #checkpoints: Checkpoints;
  readonly #monitor: Monitor;
  readonly #notes: BitmapNotes;
  readonly #name: string;
  /** What the new point remembers of each disk, and where the disk is tracked from now on. */
  readonly #next = new Map<string, { image: string; place: 'image' | 'memory' }>();
  #usesMonitor = false;

  /** `all`: also the disks that are left out now, since they may have the bitmap of the last point. */
  constructor(
    deps: ReadDeps,
    { uuid, definition, all }: { uuid: string; definition: string; all: readonly Disk[] },
    options: SnapshotOptions,
  ) {
    this.#deps = deps;
    this.#uuid = uuid;
    this.#run = runOf(definition);
    this.#options = options;
    const disks = all.filter(({ device }) => device === 'disk').map(jobDiskOf);
    this.#checkpoints = new Checkpoints(deps.virsh, { uuid, repositoryId: options.repositoryId, disks });
    this.#monitor = new Monitor(deps.virsh, uuid);
    this.#notes = new BitmapNotes(deps.host, uuid);
    this.#name = this.#checkpoints.newName();
  }

  /** Adds the new bitmaps in memory. They begin a moment before the job, so they can only name too much. */
  async prepare(disks: readonly Disk[]): Promise<JobTracking> {
    const { virsh } = this.#deps;
    const { last, tracked, trackInMemory: mayUseMemory = true } = this.#options;
    await this.#tidyImages(disks);
    const rules = { hasSnapshots: await hasSnapshots(virsh, this.#uuid), mayUseMemory };
    const places = disks.map((disk) => placeOf(jobDiskOf(disk), rules));
    const [isInImages, isInMemory] = [places.includes('image'), places.includes('memory')];
    this.#usesMonitor = isInMemory || (await this.#hasBitmapsInMemory());
    if (isInImages || isInMemory)
      await this.#notes.write(this.#name, {
        run: this.#run,
        isInImages,
        isInMemory,
        mayBeInMemory: mayUseMemory,
      });
    const nodes = this.#usesMonitor ? await refusalOr(this.#monitor.topNodes()) : new Map<string, QemuNode>();
    const fromImages: VmDisk[] = [];
    for (const each of disks) {
      const disk = jobDiskOf(each);
      const { target } = disk;
      const node =
        typeof nodes === 'string' ? nodes : (nodes.get(disk.alias) ?? 'QEMU does not show its device');
      let place = placeOf(disk, rules);
      if (place === 'memory') place = await this.#addInMemory(node);
      const image = await trackedImageOf(virsh, disk.image, each.element);
      if (typeof place === 'string') this.#next.set(target, { image, place });
      const doubt = doubtOf(last === null ? undefined : tracked.get(target), image);
      const hasBitmap = typeof node !== 'string' && isRecording(node, inMemory(last ?? ''));
      if (doubt === undefined && hasBitmap && !disk.hasOtherWriters) this.fromMemory.set(target, node);
      else if (doubt === undefined && disk.canTrack) {
        fromImages.push(disk);
        // The bitmap is still in the image if no agent has removed it since the first snapshot.
        if (rules.hasSnapshots) this.doubts.set(target, lostForSnapshots);
      } else this.doubts.set(target, typeof place === 'string' ? (doubt ?? lostWithMemory) : place.why);
    }
    return {
      checkpoint: isInImages ? this.#name : null,
      last: last === null || fromImages.length === 0 ? undefined : { name: last, disks: fromImages },
    };
  }

  /**
   * `checkpoint`: the one that libvirt has made. `scratch`: the scratch files of the disks in the job, by target.
   * Resolves with what the new point must remember.
   */
  async begun(
    checkpoint: string | null,
    scratch: ReadonlyMap<string, string>,
  ): Promise<{ checkpoint: string | null; tracked: Map<string, string> }> {
    const nodes = this.fromMemory.size === 0 ? [] : await refusalOr(this.#monitor.nodes());
    for (const [target, node] of this.fromMemory) {
      const changes = {
        target,
        node,
        checkpoint: this.#options.last ?? '',
        scratch: scratch.get(target) ?? '',
      };
      const refusal =
        typeof nodes === 'string' ? nodes : await refusalOr(exportChanges(this.#monitor, nodes, changes));
      if (refusal === undefined) continue;
      this.fromMemory.delete(target);
      this.doubts.set(target, refusal);
    }
    const tracked = [...this.#next].filter(
      ([target, { place }]) => scratch.has(target) && (place === 'memory' || checkpoint !== null),
    );
    return {
      checkpoint: tracked.length === 0 ? checkpoint : this.#name,
      tracked: new Map(tracked.map(([target, { image }]) => [target, image])),
    };
  }

  /**
   * Keeps the bitmaps of `kept`, and removes the others. `dropped`: the checkpoint that libvirt may have a record
   * of. Never rejects: what fails here, the next backup removes.
   */
  async release(kept: string | null, dropped: string | null, isDoubtful = false): Promise<void> {
    const { host, runner } = this.#deps;
    const checkpoints = this.#checkpoints;
    const tidy = async (): Promise<void> => {
      if (checkpoints.hasDisks) {
        if (dropped !== null) await checkpoints.remove(dropped);
        if (kept !== null) await checkpoints.forget(kept);
        if (isDoubtful) await checkpoints.removeOrphans(runner, kept);
      }
      // A VM that has stopped refuses, and has lost these bitmaps anyway.
      if (this.#usesMonitor) await refusalOr(removeBitmaps(this.#monitor, checkpoints.prefix, kept));
      await this.#notes.remove(checkpoints.prefix, kept);
    };
    await tidy().catch((error: unknown) =>
      host.log.warn({ error }, 'cannot remove the old checkpoints of a VM'),
    );
  }

  async #tidyImages(disks: readonly Disk[]): Promise<void> {
    const { last, tracked } = this.#options;
    // After an external snapshot, the last bitmap is in a backing file. To remove it later would change that
    // file after its stamp is taken, and the next backup would read the disk whole once more.
    const covered = disks
      .filter(({ below }) => below !== undefined)
      .map(jobDiskOf)
      .filter(({ target, image }) => imageIn(tracked.get(target) ?? image) !== image);
    if (last !== null && covered.length > 0) await this.#checkpoints.removeEverywhere(last, covered);
    await this.#checkpoints.prepare(last);
  }

  async #hasBitmapsInMemory(): Promise<boolean> {
    return [...(await this.#notes.read())].some(
      ([name, { run, isInMemory }]) =>
        name.startsWith(this.#checkpoints.prefix) && isInMemory && run === this.#run,
    );
  }

  /** `node`: or why there is none. */
  async #addInMemory(node: QemuNode | string): Promise<'memory' | { why: string }> {
    const refusal =
      typeof node === 'string' ? node : await refusalOr(addBitmap(this.#monitor, node, this.#name));
    return refusal === undefined ? 'memory' : { why: `its changes cannot be tracked (${refusal})` };
  }
}

/** A refusal costs only the tracking, and not the backup. */
async function refusalOr<T>(work: Promise<T>): Promise<T | string> {
  try {
    return await work;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return error.info.message.replace(/^.*?error: /, 'libvirt says: ');
  }
}
