import { randomInt } from 'node:crypto';
import type { Range } from '../images/blocks.ts';
import { blockBytes, blockCount, split, union, wantedBlocks } from '../images/blocks.ts';
import { isChanged, type JobTarget, marks } from '../images/jobs/job.ts';
import { sectionsOf, shifted } from '../images/jobs/sections.ts';
import { type Pace, transfer } from '../images/jobs/transfer.ts';
import { type DiskView } from '../sources/source.ts';
import { decodeKnown, encodeJob, garbled, mostJobBytes } from '../targets/remote/jobBytes.ts';
import { borrow, giveBack } from '../targets/remote/spareMemory.ts';
import { BlockSet } from '../targets/replica/blockSet.ts';
import { type ReplicaPeer, windowBlocks } from '../targets/replica/replicaCalls.ts';

/* A disk is handled in windows of 1 GiB, so that no list of ranges grows with its size. */

/** One step of a comparison reads at most 32 MiB. */
const stepBlocks = 512;
/** A sample takes about this many blocks from a window. */
const sampledBlocks = 32;
/**
 * Few jobs run at a time, because several VMs are sent at once, and each job in progress takes its memory
 * twice.
 */
const pace: Pace = { lanes: 2, inRequest: 16, hasOwnThreads: true };

export interface SendingOptions {
  peer: ReplicaPeer;
  uuid: string;
  signal: AbortSignal;
  /** Resolves when so many bytes may be sent. */
  beforeSending: (bytes: number) => Promise<void>;
  onRead: () => void;
}

/** Sends a replica what it lacks of one disk. */
export class DiskSending {
  /** True once a comparison has found a difference that was not among the changes. */
  hasFoundMore = false;
  readonly target: string;
  readonly blocks: number;
  readonly #options: SendingOptions;
  readonly #open: (what: 'changes' | 'all') => Promise<DiskView>;
  /** The blocks that this pass has sent. No block is sent twice. */
  readonly #sent = new BlockSet();

  constructor(
    { target, size }: { target: string; size: number },
    open: (what: 'changes' | 'all') => Promise<DiskView>,
    options: SendingOptions,
  ) {
    this.target = target;
    this.blocks = blockCount(size);
    this.#open = open;
    this.#options = options;
  }

  /** Sends what differs in the blocks that tracking reports as changed. */
  async sendChanges(): Promise<void> {
    const view = await this.#open('changes');
    const sections = sectionsOf(view, 'changes', (first, count) => this.#dataInReplica(first, count));
    await transfer({ ...view, pace }, this.#asJobTarget(true), sections, this.#options);
  }

  /**
   * Makes one step of a comparison, beginning at the block `first`, and sends what differs. Resolves with the
   * block at which the next step begins.
   */
  async compareFrom(first: number): Promise<number> {
    const ranges: Range[] = [];
    let blocksLeft = stepBlocks;
    for (const { start, end } of await this.#withData(first)) {
      if (blocksLeft > 0) ranges.push({ start, end: Math.min(end, start + blocksLeft) });
      blocksLeft -= end - start;
    }
    await this.#compare(first, ranges);
    // If the window has more data than one step takes, the next step continues within it.
    const blocksCovered = blocksLeft < 0 ? (ranges.at(-1)?.end ?? 0) : windowBlocks;
    return Math.min(this.blocks, first + blocksCovered);
  }

  /**
   * Compares some blocks of the first window and of a random one. This finds an image that was exchanged, but
   * only rarely a single write that tracking has missed.
   */
  async compareSample(): Promise<void> {
    for (const first of new Set([0, windowBlocks * randomInt(Math.ceil(this.blocks / windowBlocks))])) {
      const all = [...split(await this.#withData(first), 1)];
      await this.#compare(
        first,
        all.filter((_, index) => index === 0 || randomInt(all.length) < sampledBlocks),
      );
    }
  }

  /** Returns the blocks of one window that hold data on either side, counted from `first`. */
  async #withData(first: number): Promise<Range[]> {
    const view = await this.#open('all');
    const length = Math.min(windowBlocks * blockBytes, view.size - first * blockBytes);
    const there = await this.#dataInReplica(first, blockCount(length));
    return union([...there, ...(await wantedBlocks(view, first * blockBytes, length))]);
  }

  async #dataInReplica(first: number, count: number): Promise<Range[]> {
    const { peer, uuid } = this.#options;
    const found: Range[] = [];
    for (let at = 0; at < count; at += windowBlocks) {
      const { ranges } = await peer.ask('data', { uuid, target: this.target, first: first + at });
      if (ranges.some(({ start, end }) => start >= end || at + end > count)) throw garbled();
      found.push(...shifted(ranges, at));
    }
    return union(found);
  }

  async #compare(first: number, ranges: readonly Range[]): Promise<void> {
    await transfer(
      { ...(await this.#open('all')), pace },
      this.#asJobTarget(false),
      [{ first, ranges }],
      this.#options,
    );
  }

  /** Returns the replica as the target of a transfer. `areChanges` is false for a comparison. */
  #asJobTarget(areChanges: boolean): JobTarget {
    const { peer, uuid, beforeSending } = this.#options;
    const disk = { uuid, target: this.target };
    return {
      // The transfer first asks what the replica has in these blocks, and then sends only what differs.
      known: async (blocks, areZeros) =>
        decodeKnown(
          (await peer.ask('known', { ...disk, blocks: [...blocks], withPrints: areChanges, areZeros })).bytes,
          blocks.length,
        ),
      write: async (job) => {
        // A mark says what to write of a block, and 0 means nothing. Its bit `learned` concerns only a cache
        // of fingerprints, and is not sent.
        const wanted = job.marks.map((mark, index) =>
          this.#sent.has(job.blocks[index] ?? 0) ? 0 : mark & ~marks.learned,
        );
        if (!wanted.some(isChanged)) return;
        const sent = encodeJob({ ...job, marks: wanted }, borrow(mostJobBytes));
        this.#sent.add(sent.blocks);
        this.hasFoundMore ||= !areChanges;
        await beforeSending(sent.bytes.length);
        await peer.ask('job', { ...disk, ...sent });
        giveBack(sent.bytes);
      },
    };
  }
}
