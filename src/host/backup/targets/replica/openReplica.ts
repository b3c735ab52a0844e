import { randomBytes } from 'node:crypto';
import { allSucceed } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { type Held } from '../../../replicas/records.ts';
import type { Range } from '../../images/blocks.ts';
import { blockBytes, blockCount, hashBytes, union, wantedBlocks } from '../../images/blocks.ts';
import type { Image } from '../../images/image.ts';
import { entryBytes, seedBytes } from '../../images/jobs/fingerprints.ts';
import { type Known, lengthOf, marks, type Span, spansOf, spansWith } from '../../images/jobs/job.ts';
import { threads } from '../../images/jobs/threads.ts';
import { readBlocks } from '../../images/jobs/transfer.ts';
import { decodeJob, garbled } from '../remote/jobBytes.ts';
import { BlockSet } from './blockSet.ts';
import { type ReplicaParams, windowBlocks } from './replicaCalls.ts';
import { emptyLog, noRoomForReplica } from './replicaFiles.ts';
import { damagedLog, type LoggedJob, ReplicaLog } from './replicaLog.ts';
import { type ReplicaStore } from './store.ts';

interface OpenDisk {
  image: Image;
  /** The image does not show what these hold after the log. */
  logged: BlockSet;
}

/** Guests do not know it, and so cannot make two pieces look alike. */
const seed = randomBytes(seedBytes);

/** The images and the log of a replica. The caller holds its lock. */
export class OpenReplica {
  held: Held;
  readonly #store: ReplicaStore;
  readonly #log: ReplicaLog;
  readonly #disks = new Map<string, OpenDisk>();
  /** Bytes that may be written before the free room is looked at again. */
  #allowed = 0;
  #keptBytes: number;

  private constructor(store: ReplicaStore, held: Held, log: ReplicaLog) {
    this.held = held;
    this.#store = store;
    this.#log = log;
    this.#keptBytes = log.bytes;
  }

  /** First finishes a log whose applying was cut off. */
  static async open(store: ReplicaStore, held: Held): Promise<OpenReplica> {
    const replica = new OpenReplica(store, held, await ReplicaLog.open(store.logOf(held), held.log.bytes));
    try {
      for (const disk of held.disks)
        replica.#disks.set(disk.target, {
          image: await store.open(store.fileOf(held, disk)),
          logged: new BlockSet(),
        });
      if (held.log.mustApply) await replica.#apply();
      else
        await replica.#eachLogged('heads', async ({ target, blocks }) =>
          replica.#disk(target, blocks).logged.add(blocks),
        );
      return replica;
    } catch (error) {
      await replica.close();
      throw error;
    }
  }

  async data(target: string, first: number): Promise<Range[]> {
    const {
      image: { size, allocation: extents },
      logged,
    } = this.#disk(target, [first]);
    const length = Math.min(windowBlocks * blockBytes, size - first * blockBytes);
    if (extents === undefined) return [{ start: 0, end: blockCount(length) }];
    return union([
      ...(await wantedBlocks({ extents }, first * blockBytes, length)),
      ...logged.within(first, blockCount(length)),
    ]);
  }

  /** From the data itself: no list of hashes can fall out of step with it. */
  async known({ target, blocks, withPrints, areZeros }: ReplicaParams<'known'>): Promise<Known> {
    const { image, logged } = this.#disk(target, blocks);
    // An image that cannot clear would fill its own holes with written zeros, so that one is compared.
    if (areZeros === true && image.clear !== undefined)
      return { hashes: Buffer.alloc(blocks.length * hashBytes, 0xff) };
    return await threads.withBuffer(lengthOf(blocks, image.size), async (data) => {
      await readBlocks(image, blocks, data);
      const cache = withPrints ? { seed, entries: Buffer.alloc(blocks.length * entryBytes) } : undefined;
      const { hashes, entries } = await threads.scan(data, {
        hashes: Buffer.alloc(blocks.length * hashBytes),
        cache,
      });
      // No data has this hash, so the block comes whole.
      for (const [index, block] of blocks.entries())
        if (logged.has(block)) hashes.fill(0xff, index * hashBytes, (index + 1) * hashBytes);
      return { hashes, cache: cache && { seed, entries } };
    });
  }

  async take(job: LoggedJob): Promise<void> {
    const { image, logged } = this.#disk(job.target, job.blocks);
    this.#allowed -= job.marks.filter((mark) => mark !== marks.cleared).length * blockBytes;
    if (this.#allowed < 0) {
      // The log needs its size once more to be applied.
      if ((await this.#store.room(this.held.uuid, this.held.disks)) < this.#log.bytes)
        throw noRoomForReplica(await this.#store.name());
      this.#allowed = 128 * MiB;
    }
    if (!this.held.isReady) return await this.#write(job);
    // What cannot be applied must not be committed.
    await threads.withBuffer(lengthOf(job.blocks, image.size), async (data) => decodeJob(job, data));
    logged.add(job.blocks);
    await this.#log.append(job);
  }

  /** The new record is the commit: before it, the log ends where it did. */
  async commit(next: Held, mustApply: boolean): Promise<void> {
    const { bytes } = this.#log;
    await (this.held.isReady ? this.#log.flush() : this.#flush());
    // A write that fails may have taken effect.
    this.#keptBytes = bytes;
    this.held = await this.#store.write({
      ...next,
      log: { bytes, mustApply: mustApply && bytes > 0 },
    });
    if (this.held.log.mustApply) await this.#apply();
  }

  async close(): Promise<void> {
    await allSucceed([
      this.#log.close(this.#keptBytes),
      ...[...this.#disks.values()].map(({ image }) => image.close()),
    ]);
  }

  async #apply(): Promise<void> {
    await this.#eachLogged('all', (job) => this.#write(job));
    await this.#flush();
    this.held = await this.#store.write({ ...this.held, log: emptyLog });
    this.#log.bytes = 0;
    this.#keptBytes = 0;
  }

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

/** Brings the images to the last committed state. */
export async function withLogApplied(store: ReplicaStore, held: Held): Promise<Held> {
  if (!held.log.mustApply) return held;
  const replica = await OpenReplica.open(store, held);
  await replica.close();
  return replica.held;
}
