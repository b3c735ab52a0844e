import { randomBytes } from 'node:crypto';
import { MinimeError } from '../../../../contract/errors.ts';
import { isSameJson } from '../../../../contract/stored/unknownFields.ts';
import { allSucceed } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { disksInWork, type Held, type ImageStamp } from '../../../replicas/records.ts';
import type { Range } from '../../images/blocks.ts';
import { blockBytes, blockCount, hashBytes, union, wantedBlocks } from '../../images/blocks.ts';
import type { Image } from '../../images/image.ts';
import { entryBytes, seedBytes } from '../../images/jobs/fingerprints.ts';
import { type Known, lengthOf, marks, type Span, spansOf, spansWith } from '../../images/jobs/job.ts';
import { threads } from '../../images/jobs/threads.ts';
import { readBlocks } from '../../images/jobs/transfer.ts';
import { decodeJob, garbled } from '../remote/jobBytes.ts';
import { BlockSet } from './blockSet.ts';
import { isGuarded, isSameStamp, stamped } from './proof.ts';
import { type ReplicaParams, windowBlocks } from './replicaCalls.ts';
import { emptyLog, noRoomForBoth, noRoomForReplica } from './replicaFiles.ts';
import { damagedLog, type LoggedJob, ReplicaLog } from './replicaLog.ts';
import { type ReplicaStore } from './store.ts';

interface OpenDisk {
  image: Image;
  /** True if the image belongs to the state that can start, so that its writes go through the log. */
  isGuarded: boolean;
  /** The blocks that the log changes. The image does not show their new content yet. */
  logged: BlockSet;
}

/** The seed of the fingerprints. Guests do not know it, and so cannot make two pieces look alike. */
const seed = randomBytes(seedBytes);

/** A hash that is filled with this byte matches no data, so the sender treats its block as different. */
const impossibleHashByte = 0xff;
const roomCheckEveryBytes = 128 * MiB;

/**
 * The open images and the log of a replica, during one pass. The caller holds the replica's lock.
 *
 * `IncomingPass` opens the replica, answers the sender with `data` and `known`, stores the sender's jobs with
 * `take`, ends with `commit` or `giveUp`, and then calls `close`. A job is a batch of changed blocks.
 *
 * An image that belongs to the state that can start is called guarded. Jobs for a guarded image wait in the
 * log until the commit, so that a pass that is cut off leaves that state intact. Jobs for any other image are
 * written to the image at once.
 *
 * The record's field `log` says what a crash would leave. Whatever the log's file has beyond `log.bytes` is
 * uncommitted, and is dropped.
 *
 * | `log.bytes` | `log.mustApply` | meaning | what follows |
 * |---|---|---|---|
 * | 0 | false | The guarded images are the last state. | A commit with jobs in the log. |
 * | more | false | A comparison has collected these jobs, and needs further passes. The images are untouched. | A later commit, which adds its jobs. |
 * | more | true | The log ends in a state of the VM. The images may have a part of it. | The log is applied, again after a crash, and emptied. |
 * | 0 | true | Minime is changing the images directly, as `fitReplica` does. | The images get new stamps. |
 */
export class OpenReplica {
  /** The replica's record. It is replaced as opening, committing and giving up store a new one. */
  held: Held;
  readonly #store: ReplicaStore;
  readonly #log: ReplicaLog;
  /** The open disks, by their targets. The map is emptied when the images are closed. */
  readonly #disks = new Map<string, OpenDisk>();
  /** The stamps that the images had just after they were opened, by their files. */
  readonly #stampsAtOpening = new Map<string, ImageStamp | undefined>();
  /** The bytes that may still be written before the free room is checked again. */
  #bytesUntilRoomCheck = 0;
  /** The length of the log that a commit may have recorded. Closing drops whatever follows. */
  #committedLogBytes: number;

  private constructor(store: ReplicaStore, held: Held, log: ReplicaLog) {
    this.held = held;
    this.#store = store;
    this.#log = log;
    this.#committedLogBytes = log.bytes;
  }

  /**
   * Opens the images and the log for a pass. If a committed log waits to be applied, this applies it instead,
   * and the returned replica takes no jobs. Only `withLogApplied` uses that; every pass calls it first.
   */
  static async open(store: ReplicaStore, held: Held): Promise<OpenReplica> {
    const replica = new OpenReplica(store, held, await ReplicaLog.open(store.logOf(held), held.log.bytes));
    try {
      await replica.#openImages();
      if (held.log.mustApply) await replica.#applyLog();
      else await replica.#prepareForJobs();
      return replica;
    } catch (error) {
      await replica.close();
      throw error;
    }
  }

  async #openImages(): Promise<void> {
    const { held } = this;
    const store = this.#store;
    for (const disk of disksInWork(held)) {
      const file = store.fileOf(held, disk);
      const image = await store.open(file);
      this.#disks.set(disk.target, {
        image,
        isGuarded: isGuarded(store, held, file),
        logged: new BlockSet(),
      });
      if (image.size !== disk.size && !held.isReady)
        throw new MinimeError({
          kind: 'storage',
          message: `The image ${file} is damaged: it has another size than its disk.`,
        });
      this.#stampsAtOpening.set(file, await store.stampOf(file));
    }
  }

  async #prepareForJobs(): Promise<void> {
    // The log may have blocks from earlier passes of a comparison that is not finished.
    await this.#eachLogged('heads', async ({ target, blocks }) =>
      this.#disk(target, blocks).logged.add(blocks),
    );
    // Writes that bypass the log destroy stamps. `isWritten` tells the next check that Minime made them.
    const bypassesLog = [...this.#disks.values()].some((disk) => !disk.isGuarded);
    if (bypassesLog) this.held = await this.#store.write({ ...this.held, isWritten: true });
  }

  /** Returns the blocks of the window at `first` that may hold data, in the image or in the log. */
  async data(target: string, first: number): Promise<Range[]> {
    const { image, logged } = this.#disk(target, [first]);
    const { size, allocation: extents } = image;
    const length = Math.min(windowBlocks * blockBytes, size - first * blockBytes);
    // If the image cannot report its holes, every block may hold data.
    if (extents === undefined) return [{ start: 0, end: blockCount(length) }];
    return union([
      ...(await wantedBlocks({ extents }, first * blockBytes, length)),
      ...logged.within(first, blockCount(length)),
    ]);
  }

  /**
   * Returns the hashes of these blocks. They are calculated from the data each time, because a stored list of
   * hashes could fall out of step with the image.
   */
  async known({ target, blocks, withPrints, areZeros }: ReplicaParams<'known'>): Promise<Known> {
    const { image, logged } = this.#disk(target, blocks);
    // If the source has only zeros here, nothing is read: the hashes match no data, so the sender has the
    // blocks cleared. An image that cannot clear blocks is compared instead, because writing zeros would fill
    // its holes.
    if (areZeros === true && image.clear !== undefined)
      return { hashes: Buffer.alloc(blocks.length * hashBytes, impossibleHashByte) };
    return await threads.withBuffer(lengthOf(blocks, image.size), async (data) => {
      await readBlocks(image, blocks, data);
      // With `withPrints`, the scan also fills `entries` with a fingerprint of each piece of each block, so
      // that the sender can send only the pieces that differ. Backups keep these fingerprints, hence `cache`.
      const cache = withPrints ? { seed, entries: Buffer.alloc(blocks.length * entryBytes) } : undefined;
      const { hashes, entries } = await threads.scan(data, {
        hashes: Buffer.alloc(blocks.length * hashBytes),
        cache,
      });
      // The image is out of date for a block in the log, so the sender must send that block again.
      for (const [index, block] of blocks.entries())
        if (logged.has(block)) hashes.fill(impossibleHashByte, index * hashBytes, (index + 1) * hashBytes);
      return { hashes, cache: cache && { seed, entries } };
    });
  }

  /** Stores one job: in the log if its image belongs to the state that can start, otherwise in the image. */
  async take(job: LoggedJob): Promise<void> {
    const disk = this.#disk(job.target, job.blocks);
    // A job has one mark for each block, which says what to do with the block. A cleared block takes no room.
    this.#bytesUntilRoomCheck -= job.marks.filter((mark) => mark !== marks.cleared).length * blockBytes;
    if (this.#bytesUntilRoomCheck < 0) {
      const freeBytes = await this.#store.room(this.held.uuid, disksInWork(this.held));
      // Applying the log may take as much room again as the log has.
      if (freeBytes < this.#log.bytes) {
        const noRoom = this.held.isReady ? noRoomForBoth : noRoomForReplica;
        throw noRoom(await this.#store.name());
      }
      this.#bytesUntilRoomCheck = roomCheckEveryBytes;
    }
    if (!disk.isGuarded) return await this.#writeToImage(job);
    // The job is decoded as a test: a job that cannot be applied must not be committed.
    await threads.withBuffer(lengthOf(job.blocks, disk.image.size), async (data) => decodeJob(job, data));
    disk.logged.add(job.blocks);
    await this.#log.append(job);
  }

  /**
   * Commits a pass by writing the record `next`. Until that record is written, the log counts only up to its
   * old length. `isWhole` is false if a comparison needs further passes. The log is then kept, not applied.
   */
  async commit(next: Held, { isWhole }: { isWhole: boolean }): Promise<void> {
    const { bytes } = this.#log;
    const unguarded = [...this.#disks.values()].filter((disk) => !disk.isGuarded);
    await allSucceed([this.#log.flush(), ...unguarded.map(({ image }) => image.flush())]);
    await this.#mustBeAsOpened();
    const mustApply = isWhole && bytes > 0;
    let record = { ...next, log: { bytes, mustApply } };
    // The record needs the images' new stamps. If the log is applied next, `#applyLog` adds them afterwards.
    if (!mustApply) record = await this.#closeAndStamp(record);
    // A write of the record that fails may still have taken effect, so the log must be kept from here on.
    this.#committedLogBytes = bytes;
    this.held = await this.#store.write(record);
    if (mustApply) await this.#applyLog();
  }

  /** Ends a pass without a commit. The images get stamps again, so that any later write by others shows. */
  async giveUp(): Promise<void> {
    const areImagesClosed = this.#disks.size === 0;
    if (areImagesClosed) return;
    // A commit that was cut off may have stored another record, or applied a part of the log. The images must
    // get no stamps then.
    const isRecordUnchanged = isSameJson(this.held, await this.#store.read(this.held.uuid));
    if (!isRecordUnchanged || this.held.log.mustApply) return;
    await this.#mustBeAsOpened();
    const held = await this.#closeAndStamp(this.held);
    if (!isSameJson(held, this.held)) this.held = await this.#store.write(held);
  }

  async close(): Promise<void> {
    await allSucceed([this.#log.close(this.#committedLogBytes), this.#closeImages()]);
  }

  async #closeImages(): Promise<void> {
    const open = [...this.#disks.values()];
    this.#disks.clear();
    await allSucceed(open.map(({ image }) => image.close()));
  }

  /** Closes the images before it stamps them, because QEMU may write to an image as it closes it. */
  async #closeAndStamp(held: Held): Promise<Held> {
    await this.#closeImages();
    return await stamped(this.#store, held, this.#stampsAtOpening);
  }

  /** Rejects if an image was replaced since it was opened, or if a guarded image was written to. */
  async #mustBeAsOpened(): Promise<void> {
    for (const [file, opened] of this.#stampsAtOpening) {
      const found = await this.#store.stampOf(file);
      const isSameFile = found?.inode === opened?.inode;
      const isWrittenByOthers = isGuarded(this.#store, this.held, file) && !isSameStamp(opened, found);
      if (!isSameFile || isWrittenByOthers) throw changedMeanwhile(file);
    }
  }

  /** Writes the log into the images, closes and stamps them, and records that the log is empty. */
  async #applyLog(): Promise<void> {
    await this.#eachLogged('all', (job) => this.#writeToImage(job));
    await this.#flushImages();
    this.held = await this.#store.write(await this.#closeAndStamp({ ...this.held, log: emptyLog }));
    this.#log.bytes = 0;
    this.#committedLogBytes = 0;
  }

  /**
   * Calls `work` for each job in the log. `heads` reads only which blocks the jobs change. `all` reads their
   * data too, in order to apply the log. A damaged log is dropped, with the base. If the log was being
   * applied, the images may have a part of it, so the replica is no longer ready.
   */
  async #eachLogged(what: 'heads' | 'all', work: (job: LoggedJob) => Promise<void>): Promise<void> {
    try {
      for await (const job of this.#log.read(what)) await work(job);
    } catch (error) {
      if (error === damagedLog)
        await this.#store.write({
          ...this.held,
          isReady: this.held.isReady && what === 'heads',
          base: undefined,
          log: emptyLog,
        });
      throw error;
    }
  }

  #writeToImage(sent: LoggedJob): Promise<void> {
    const { image } = this.#disk(sent.target, sent.blocks);
    return threads.withBuffer(lengthOf(sent.blocks, image.size), async (data) => {
      const job = decodeJob(sent, data);
      const bytesOf = ({ at, length }: Span): Buffer => data.subarray(at, at + length);
      await allSucceed([
        ...spansOf(job).map((span) => image.write(span.position, bytesOf(span))),
        ...spansWith(job, marks.cleared).map(
          (span) =>
            image.clear?.(span.position, span.length) ?? image.write(span.position, bytesOf(span).fill(0)),
        ),
      ]);
    });
  }

  async #flushImages(): Promise<void> {
    await allSucceed([...this.#disks.values()].map(({ image }) => image.flush()));
  }

  /** Returns an open disk. Throws unless it exists, and the blocks ascend and lie within it. */
  #disk(target: string, blocks: readonly number[]): OpenDisk {
    const disk = this.#disks.get(target);
    if (disk === undefined) throw garbled();
    // Each block must lie before the following block, and the last block before the end of the disk.
    const end = blockCount(disk.image.size);
    if (blocks.some((block, index) => block >= (blocks[index + 1] ?? end))) throw garbled();
    return disk;
  }
}

const changedMeanwhile = (what: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `Something else has changed ${what} during its update.`,
    remedy: 'Check the storage of the host that keeps the replica. It is compared anew.',
  });

/** Brings the images to the last committed state, and deletes the files that this state no longer has. */
export async function withLogApplied(store: ReplicaStore, found: Held): Promise<Held> {
  let held = found;
  // `mustApply` with an empty log says that Minime has changed the images directly, as `fitReplica` does.
  // The images then only need new stamps.
  if (held.log.mustApply && held.log.bytes === 0)
    held = await store.write(await stamped(store, { ...held, log: emptyLog }));
  if (held.log.mustApply) {
    // Opening the replica applies its log.
    const replica = await OpenReplica.open(store, held);
    await replica.close();
    held = replica.held;
  }
  if (held.leftovers === undefined) return held;
  for (const file of held.leftovers) await store.remove(file);
  return await store.write({ ...held, leftovers: undefined });
}
