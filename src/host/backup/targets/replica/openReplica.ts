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

/** The images and the log of a replica. The caller holds its lock. */
export class OpenReplica {
  held: Held;
  readonly #store: ReplicaStore;
  readonly #log: ReplicaLog;
  readonly #disks = new Map<string, OpenDisk>();
  /** The stamps that the images had just after they were opened, by their files. */
  readonly #opened = new Map<string, ImageStamp | undefined>();
  /** Bytes that may be written before the free room is looked at again. */
  #bytesUntilRoomCheck = 0;
  /** The length of the log that a commit may have recorded. Closing drops whatever follows. */
  #keptBytes: number;

  private constructor(store: ReplicaStore, held: Held, log: ReplicaLog) {
    this.held = held;
    this.#store = store;
    this.#log = log;
    this.#keptBytes = log.bytes;
  }

  /**
   * Opens the images and the log. If a committed log was not fully applied, this finishes applying it. The
   * images are then closed again, so the returned replica takes no jobs.
   */
  static async open(store: ReplicaStore, held: Held): Promise<OpenReplica> {
    const replica = new OpenReplica(store, held, await ReplicaLog.open(store.logOf(held), held.log.bytes));
    try {
      for (const disk of disksInWork(held)) {
        const file = store.fileOf(held, disk);
        const image = await store.open(file);
        replica.#disks.set(disk.target, {
          image,
          isGuarded: isGuarded(store, held, file),
          logged: new BlockSet(),
        });
        if (image.size !== disk.size && !held.isReady)
          throw new MinimeError({
            kind: 'storage',
            message: `The image ${file} is damaged: it has another size than its disk.`,
          });
        replica.#opened.set(file, await store.stampOf(file));
      }
      if (held.log.mustApply) await replica.#apply();
      else {
        await replica.#eachLogged('heads', async ({ target, blocks }) =>
          replica.#disk(target, blocks).logged.add(blocks),
        );
        // Writes that bypass the log destroy stamps. `isWritten` tells the next check that they were ours.
        if ([...replica.#disks.values()].some((disk) => !disk.isGuarded))
          replica.held = await store.write({ ...held, isWritten: true });
      }
      return replica;
    } catch (error) {
      await replica.close();
      throw error;
    }
  }

  /** Returns the blocks of the window at `first` that may hold data, in the image or in the log. */
  async data(target: string, first: number): Promise<Range[]> {
    const {
      image: { size, allocation: extents },
      logged,
    } = this.#disk(target, [first]);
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
    // If the source has only zeros here, we read nothing, and return hashes that match no data. The sender
    // then has the blocks cleared. An image that cannot clear is compared instead, because written zeros
    // would fill its holes.
    if (areZeros === true && image.clear !== undefined)
      return { hashes: Buffer.alloc(blocks.length * hashBytes, 0xff) };
    return await threads.withBuffer(lengthOf(blocks, image.size), async (data) => {
      await readBlocks(image, blocks, data);
      // The fingerprints of a block's pieces let the sender send only the pieces that differ.
      const cache = withPrints ? { seed, entries: Buffer.alloc(blocks.length * entryBytes) } : undefined;
      const { hashes, entries } = await threads.scan(data, {
        hashes: Buffer.alloc(blocks.length * hashBytes),
        cache,
      });
      // The image is out of date for a block in the log. No data has this hash, so the block is sent whole.
      for (const [index, block] of blocks.entries())
        if (logged.has(block)) hashes.fill(0xff, index * hashBytes, (index + 1) * hashBytes);
      return { hashes, cache: cache && { seed, entries } };
    });
  }

  /** Stores one job: in the log if its image belongs to the state that can start, otherwise in the image. */
  async take(job: LoggedJob): Promise<void> {
    const { image, logged, isGuarded: isLogged } = this.#disk(job.target, job.blocks);
    // A job has one mark for each block, which says what to do with it. A cleared block takes no room.
    this.#bytesUntilRoomCheck -= job.marks.filter((mark) => mark !== marks.cleared).length * blockBytes;
    if (this.#bytesUntilRoomCheck < 0) {
      // Applying the log may take as much room again as the log has.
      if ((await this.#store.room(this.held.uuid, disksInWork(this.held))) < this.#log.bytes)
        throw (this.held.isReady ? noRoomForBoth : noRoomForReplica)(await this.#store.name());
      this.#bytesUntilRoomCheck = 128 * MiB;
    }
    if (!isLogged) return await this.#write(job);
    // Decode the job as a test: a job that cannot be applied must not be committed.
    await threads.withBuffer(lengthOf(job.blocks, image.size), async (data) => decodeJob(job, data));
    logged.add(job.blocks);
    await this.#log.append(job);
  }

  /**
   * Commits a pass by writing the record `next`. Until that is written, the log counts only up to its old
   * length. `isWhole` is false if the log waits for further slices of a comparison; it is then not applied.
   */
  async commit(next: Held, isWhole: boolean): Promise<void> {
    const { bytes } = this.#log;
    const unguarded = [...this.#disks.values()].filter((disk) => !disk.isGuarded);
    await allSucceed([this.#log.flush(), ...unguarded.map(({ image }) => image.flush())]);
    await this.#mustBeAsOpened();
    const mustApply = isWhole && bytes > 0;
    const record = { ...next, log: { bytes, mustApply } };
    // If the log is applied next, `#apply` closes and stamps the images.
    const toWrite = mustApply ? record : await this.#closeAndStamp(record);
    // A write of the record that fails may still have taken effect, so the log must be kept from here on.
    this.#keptBytes = bytes;
    this.held = await this.#store.write(toWrite);
    if (mustApply) await this.#apply();
  }

  /** Ends a pass without a commit. The images get stamps again, so that any later write by others shows. */
  async giveUp(): Promise<void> {
    // Nothing is stamped if the images are closed already, or if a commit may have been cut off.
    if (this.#disks.size === 0 || !isSameJson(this.held, await this.#store.read(this.held.uuid))) return;
    if (this.held.log.mustApply) return;
    await this.#mustBeAsOpened();
    const held = await this.#closeAndStamp(this.held);
    if (!isSameJson(held, this.held)) this.held = await this.#store.write(held);
  }

  async close(): Promise<void> {
    await allSucceed([this.#log.close(this.#keptBytes), this.#closeImages()]);
  }

  async #closeImages(): Promise<void> {
    const open = [...this.#disks.values()];
    this.#disks.clear();
    await allSucceed(open.map(({ image }) => image.close()));
  }

  /** Closes the images before it stamps them, because QEMU may write to an image as it closes it. */
  async #closeAndStamp(held: Held): Promise<Held> {
    await this.#closeImages();
    return await stamped(this.#store, held, this.#opened);
  }

  /** Rejects if an image was replaced since it was opened, or if a guarded image was written to. */
  async #mustBeAsOpened(): Promise<void> {
    for (const [file, opened] of this.#opened) {
      const found = await this.#store.stampOf(file);
      const mayDiffer = !isGuarded(this.#store, this.held, file);
      if (found?.inode !== opened?.inode || !(mayDiffer || isSameStamp(opened, found)))
        throw changedMeanwhile(file);
    }
  }

  /** Writes the log into the images, closes and stamps them, and records that the log is empty. */
  async #apply(): Promise<void> {
    await this.#eachLogged('all', (job) => this.#write(job));
    await this.#flush();
    this.held = await this.#store.write(await this.#closeAndStamp({ ...this.held, log: emptyLog }));
    this.#log.bytes = 0;
    this.#keptBytes = 0;
  }

  /**
   * Calls `work` for each job in the log. A damaged log is dropped, with the base. If it was being applied
   * (`all`), the images may have a part of it, so the replica is no longer ready.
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

  #write(sent: LoggedJob): Promise<void> {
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

  async #flush(): Promise<void> {
    await allSucceed([...this.#disks.values()].map(({ image }) => image.flush()));
  }

  /** Returns an open disk. Throws unless it exists, and the blocks ascend and lie within it. */
  #disk(target: string, blocks: readonly number[]): OpenDisk {
    const disk = this.#disks.get(target);
    if (
      disk === undefined ||
      blocks.some((block, index) => block >= (blocks[index + 1] ?? blockCount(disk.image.size)))
    )
      throw garbled();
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
  // They only need new stamps.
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
