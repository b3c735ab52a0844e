import { randomInt } from 'node:crypto';
import type { Range } from '../images/blocks.ts';
import { blockBytes, blockCount, split, union, wantedBlocks } from '../images/blocks.ts';
import { isChanged, type Job, type JobTarget, marks } from '../images/jobs/job.ts';
import { sectionsOf, shifted } from '../images/jobs/sections.ts';
import { type Pace, transfer } from '../images/jobs/transfer.ts';
import { type DiskView } from '../sources/source.ts';
import { decodeKnown, encodeJob, garbled, mostJobBytes } from '../targets/remote/jobBytes.ts';
import { borrow, giveBack } from '../targets/remote/spareMemory.ts';
import { BlockSet } from '../targets/replica/blockSet.ts';
import { type ReplicaPeer, windowBlocks } from '../targets/replica/replicaCalls.ts';

/*
 * The part of a pass (`pass.ts`) that sends one disk.
 *
 * A disk consists of blocks of 64 KiB. It is handled in windows of 1 GiB, so that no list of block ranges
 * grows with the size of the disk. `transfer`, the copy loop of backups, moves the data in jobs of a few MiB:
 * it reads the blocks of a job, asks the replica for their hashes, and writes only what differs.
 */

/** One step of a comparison reads at most this many blocks, which is 32 MiB. */
const stepBlocks = 512;
/** A sample takes about this many blocks from a window. */
const sampledBlocks = 32;
/**
 * `transfer` runs only few jobs at a time (`lanes`), because several VMs are sent at once, and each job in
 * progress is in memory twice: as it was read, and encoded for the peer.
 */
const pace: Pace = { lanes: 2, inRequest: 16, hasOwnThreads: true };

export interface SendingOptions {
  peer: ReplicaPeer;
  uuid: string;
  signal: AbortSignal;
  /** Resolves when so many bytes may be sent. */
  beforeSending: (bytes: number) => Promise<void>;
  /** Called when data has been read, so that the pass knows that it is making progress. */
  onRead: () => void;
}

/** Opens the disk in the snapshot. The view lists either its changed blocks, or all blocks that hold data. */
type OpenView = (what: 'changes' | 'all') => Promise<DiskView>;

/**
 * Sends a replica what it lacks of one disk, during one pass. The pass has three ways to find those blocks:
 * `sendChanges` trusts the change tracking, `compareSample` checks the tracking on a few blocks, and
 * `compareFrom` compares the whole disk step by step.
 */
export class DiskSending {
  /** Becomes true when a comparison or a sample sends a block that `sendChanges` has not sent. */
  hasFoundDifference = false;
  /** The disk's name in the VM, such as `vda`. */
  readonly target: string;
  /** The size of the disk in blocks. */
  readonly blocks: number;
  readonly #options: SendingOptions;
  readonly #openView: OpenView;
  /** The blocks that this pass has sent. No block is sent twice. */
  readonly #sentBlocks = new BlockSet();

  constructor(
    { target, size }: { target: string; size: number },
    openView: OpenView,
    options: SendingOptions,
  ) {
    this.target = target;
    this.blocks = blockCount(size);
    this.#openView = openView;
    this.#options = options;
  }

  /** Sends what differs in the blocks that tracking reports as changed. */
  async sendChanges(): Promise<void> {
    const view = await this.#openView('changes');
    // Changed blocks that are holes now are not read. They are cleared only where the replica has data.
    const sections = sectionsOf(view, 'changes', (first, count) => this.#dataInReplica(first, count));
    await transfer({ ...view, pace }, this.#replicaAsTarget('changes'), sections, this.#options);
  }

  /**
   * Makes one step of a comparison, beginning at the block `first`, and sends what differs. Resolves with the
   * block at which the next step begins.
   */
  async compareFrom(first: number): Promise<number> {
    const dataRanges = await this.#dataOnEitherSide(first);
    const stepRanges = leadingBlocks(dataRanges, stepBlocks);
    await this.#compare(first, stepRanges);
    // If the window has more data than one step takes, the next step continues behind the last range.
    // Otherwise the whole window is done.
    const lastRange = stepRanges.at(-1);
    const hasDataLeft = lastRange !== undefined && countBlocks(dataRanges) > stepBlocks;
    return Math.min(this.blocks, first + (hasDataLeft ? lastRange.end : windowBlocks));
  }

  /**
   * Compares some blocks of the first window and of a random window. This finds an image that was exchanged,
   * but only rarely a single write that tracking has missed.
   */
  async compareSample(): Promise<void> {
    const windowCount = Math.ceil(this.blocks / windowBlocks);
    const windowStarts = new Set([0, windowBlocks * randomInt(windowCount)]);
    for (const first of windowStarts) {
      const singleBlocks = [...split(await this.#dataOnEitherSide(first), 1)];
      // The sample has the first block with data, and each other block by chance.
      const sample = singleBlocks.filter(
        (_, index) => index === 0 || randomInt(singleBlocks.length) < sampledBlocks,
      );
      await this.#compare(first, sample);
    }
  }

  /** Compares these ranges, which are counted from the block `first`, and sends what differs. */
  async #compare(first: number, ranges: readonly Range[]): Promise<void> {
    const view = await this.#openView('all');
    await transfer(
      { ...view, pace },
      this.#replicaAsTarget('comparison'),
      [{ first, ranges }],
      this.#options,
    );
  }

  /**
   * Returns the ranges in which the disk or its replica holds data, within the window that begins at the
   * block `first`. They are counted from `first`. All other blocks are zeros on both sides, and so are equal.
   */
  async #dataOnEitherSide(first: number): Promise<Range[]> {
    const view = await this.#openView('all');
    const offset = first * blockBytes;
    const length = Math.min(windowBlocks * blockBytes, view.size - offset);
    const inReplica = await this.#dataInReplica(first, blockCount(length));
    const inDisk = await wantedBlocks(view, offset, length);
    return union([...inReplica, ...inDisk]);
  }

  /** Asks the peer which of `count` blocks hold data in the replica. The ranges are counted from `first`. */
  async #dataInReplica(first: number, count: number): Promise<Range[]> {
    const { peer, uuid } = this.#options;
    const dataRanges: Range[] = [];
    // Each answer covers one window, and is counted from the start of that window.
    for (let windowStart = 0; windowStart < count; windowStart += windowBlocks) {
      const { ranges } = await peer.ask('data', { uuid, target: this.target, first: first + windowStart });
      const hasInvalidRange = ranges.some(({ start, end }) => start >= end || windowStart + end > count);
      if (hasInvalidRange) throw garbled();
      dataRanges.push(...shifted(ranges, windowStart));
    }
    return union(dataRanges);
  }

  /** Returns the two calls through which `transfer` asks the replica for hashes, and writes to it. */
  #replicaAsTarget(purpose: 'changes' | 'comparison'): JobTarget {
    const { peer, uuid, beforeSending } = this.#options;
    const disk = { uuid, target: this.target };
    // Fingerprints show which pieces of a block differ. A comparison asks only for the hashes of blocks.
    const withPrints = purpose === 'changes';
    return {
      known: async (blocks, areZeros) => {
        const { bytes } = await peer.ask('known', { ...disk, blocks: [...blocks], withPrints, areZeros });
        return decodeKnown(bytes, blocks.length);
      },
      write: async (job) => {
        const marksToSend = this.#marksToSend(job);
        if (!marksToSend.some(isChanged)) return;
        // The buffer is borrowed from a pool, so that jobs do not allocate memory each time.
        const encoded = encodeJob({ ...job, marks: marksToSend }, borrow(mostJobBytes));
        this.#sentBlocks.add(encoded.blocks);
        if (purpose === 'comparison') this.hasFoundDifference = true;
        await beforeSending(encoded.bytes.length);
        await peer.ask('job', { ...disk, ...encoded });
        giveBack(encoded.bytes);
      },
    };
  }

  /**
   * A job has a mark for each of its blocks: bits that say what to write of that block. This returns the
   * marks for the peer. A block that this pass has sent already gets 0, which means nothing to write. The bit
   * `learned` is removed, because it concerns only a cache of fingerprints.
   */
  #marksToSend(job: Job): Uint32Array {
    return job.marks.map((mark, index) =>
      this.#sentBlocks.has(job.blocks[index] ?? 0) ? 0 : mark & ~marks.learned,
    );
  }
}

/** Returns the ranges, cut off after `limit` blocks. */
function leadingBlocks(ranges: readonly Range[], limit: number): Range[] {
  const leading: Range[] = [];
  let blocksLeft = limit;
  for (const { start, end } of ranges) {
    if (blocksLeft <= 0) break;
    leading.push({ start, end: Math.min(end, start + blocksLeft) });
    blocksLeft -= end - start;
  }
  return leading;
}

const countBlocks = (ranges: readonly Range[]): number =>
  ranges.reduce((sum, { start, end }) => sum + end - start, 0);
