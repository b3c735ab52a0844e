import { LRUCache } from 'lru-cache';
import pLimit from 'p-limit';
import { limits } from '../../../../../contract/limits.ts';
import { allSucceed } from '../../../../../util/queue.ts';
import { MiB } from '../../../../../util/units.ts';
import type { Range } from '../../../images/blocks.ts';
import { isDamage } from '../../repository/trouble.ts';
import type { Readable, StoredPart } from '../catalog/layers.ts';
import { chunkBytes } from '../format/age.ts';
import { applyFrame } from '../format/frames.ts';
import { unpack } from '../format/zstd.ts';
import { type Held, HeldBytes } from './heldBytes.ts';
import { type Entry, OpenPart, packedFrame, type Window } from './openPart.ts';

const overlap = (one: Range, other: Range): boolean => one.start < other.end && other.start < one.end;

/** Reads here and there keep what they have fetched. Reads in order hold only a few frames of each night. */
const budgets = { hereAndThere: 48 * MiB, inOrder: 192 * MiB };
/** When the file is read in order, a request has up to this size. */
const windowBytes = MiB;
/** The changes of a night are scattered, and their requests are small. Only many at once fill a long line. */
const requestsAtOnce = 64;
/** So many bytes may be under way, or wait for their reader. */
const mostAhead = 12 * MiB;
/** The windows of scattered changes share this, since one of every night is held at the same time. */
const scatteredBytes = 32 * MiB;
/** Jobs are read a little out of order. */
const lagBytes = 4 * MiB;
const layersAtOnce = 16;

interface Wanted {
  open: OpenPart;
  window: Window;
}

/** Reads a file from its parts. After `expect`, it downloads ahead, and each byte once. */
export class PartReader {
  skipsDamage = false;
  /** Called for a part once every byte of it was found to be what was encrypted. */
  onWhole: (part: StoredPart) => void = () => undefined;
  readonly #vault: Readable;
  readonly #parts: readonly StoredPart[];
  readonly #scattered: number;
  readonly #open = new LRUCache<StoredPart, Promise<OpenPart>>({ max: 4096 });
  readonly #held = new HeldBytes(budgets.hereAndThere);
  /** The windows of each part that were never downloaded. */
  readonly #unseen = new WeakMap<OpenPart, { part: StoredPart; windows: Set<Window> }>();
  readonly #opening = pLimit(requestsAtOnce);
  /** Where the reads that are in progress begin. */
  readonly #reading = new Set<Range>();
  #isInOrder = false;
  #isClosed = false;
  #planning: Promise<void> = Promise.resolve();
  /** What is to be downloaded ahead, the next one last. */
  #plan: Wanted[] = [];
  readonly #ahead = new Set<Window>();
  #requests = 0;

  /** `parts`: in the order in which they are applied. */
  constructor(vault: Readable, parts: readonly StoredPart[]) {
    this.#vault = vault;
    this.#parts = parts;
    this.#scattered = Math.min(windowBytes, scatteredBytes / greatestOverlap(parts));
  }

  /** These ranges ascend, and will be read next. */
  expect(ranges: readonly Range[]): void {
    this.#isInOrder = true;
    this.#held.mostBytes = budgets.inOrder;
    if (ranges.length > 0) this.#planning = this.#planning.then(() => this.#planFor(ranges));
  }

  /** Applies the parts to `into`, which holds zeros, and stands for the file from `start` on. */
  async fill(start: number, into: Buffer): Promise<Buffer> {
    const wanted = { start, end: start + into.length };
    this.#reading.add(wanted);
    try {
      if (this.#isInOrder)
        this.#forgetBefore(Math.min(...[...this.#reading].map((each) => each.start)) - lagBytes);
      const parts = this.#parts.filter((part) => overlap(part, wanted));
      const all = await allSucceed(parts.map((part) => this.#unlessSkipped(this.#opened(part))));
      const frames = all.flatMap((open) =>
        (open?.entries ?? []).flatMap((entry) => (open && overlap(entry, wanted) ? { open, entry } : [])),
      );
      while (frames.length > 0) await this.#apply(frames.splice(0, layersAtOnce), wanted, into);
      return into;
    } finally {
      this.#reading.delete(wanted);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#plan = [];
    this.#held.dropBefore(Number.POSITIVE_INFINITY);
  }

  async #apply(
    frames: readonly { open: OpenPart; entry: Entry }[],
    wanted: Range,
    into: Buffer,
  ): Promise<void> {
    const taken = frames.map(({ open, entry }) => ({
      entry,
      held: this.#held.take(entry, entry.end, () => this.#unpack(open, entry)),
    }));
    try {
      for (const records of await allSucceed(taken.map(({ held }) => this.#unlessSkipped(held.content))))
        if (records !== undefined) applyFrame(records, wanted.start, into);
    } finally {
      for (const { held, entry } of taken)
        this.#held.giveBack(held, this.#isInOrder && entry.start >= wanted.start && entry.end <= wanted.end);
    }
  }

  async #unpack(open: OpenPart, entry: Entry): Promise<Buffer> {
    const taken = entry.windows.map((window) => this.#take({ open, window }));
    let packed: Buffer;
    try {
      packed = packedFrame(entry, await allSucceed(taken.map(({ content }) => content)));
    } finally {
      entry.windows.forEach((window, index) => {
        window.waiting.delete(entry);
        this.#ahead.delete(window);
        this.#held.giveBack(taken[index] as Held, window.waiting.size === 0);
      });
      this.#downloadAhead();
    }
    return await unpack(packed, limits.vaultFrame);
  }

  #take({ open, window }: Wanted, content?: Buffer): Held {
    return this.#held.take(window, window.end, async () => {
      const plain = content ?? (await open.plain(window.chunks));
      const unseen = this.#unseen.get(open);
      if (unseen?.windows.delete(window) === true && unseen.windows.size === 0) this.onWhole(unseen.part);
      return plain;
    });
  }

  #opened(part: StoredPart): Promise<OpenPart> {
    const known = this.#open.get(part);
    if (known !== undefined) return known;
    const opening = this.#opening(async () => {
      if (this.#isClosed) throw new Error('the reader is closed');
      // A small request lets a damaged chunk cost only its own frames.
      const isLarge = this.#isInOrder && !this.skipsDamage;
      const sizes = isLarge ? { close: windowBytes, scattered: this.#scattered } : { close: 0, scattered: 0 };
      const { open, beginning } = await OpenPart.open(this.#vault, part, sizes);
      if (open.windows.at(-1)?.chunks.end === open.chunks)
        this.#unseen.set(open, { part, windows: new Set(open.windows) });
      for (const window of open.windows.slice(0, 1)) {
        const held = this.#take({ open, window }, beginning);
        await held.content;
        this.#held.giveBack(held, false);
      }
      return open;
    });
    this.#open.set(part, opening);
    // The store may work again. But what is skipped is not asked for with each read.
    opening.catch((error: unknown) => (this.skipsDamage && isDamage(error)) || this.#open.delete(part));
    return opening;
  }

  #unlessSkipped<T>(work: Promise<T>): Promise<T | undefined> {
    return work.catch((error: unknown) =>
      this.skipsDamage && isDamage(error) ? undefined : Promise.reject(error),
    );
  }

  #forgetBefore(offset: number): void {
    this.#held.dropBefore(offset);
    for (const window of this.#ahead) if (window.end <= offset) this.#ahead.delete(window);
    for (const part of [...this.#open.keys()]) if (part.end <= offset) this.#open.delete(part);
    this.#downloadAhead();
  }

  /** Never rejects: the read that needs a part reports its trouble. */
  async #planFor(ranges: readonly Range[]): Promise<void> {
    const parts = this.#parts.filter((part) => firstWithin(ranges, part) !== undefined);
    const plan = new Map<Window, Wanted & { at: number }>();
    const add = async (part: StoredPart): Promise<void> => {
      const open = await this.#opened(part);
      for (const entry of open.entries) {
        const at = firstWithin(ranges, entry);
        if (at === undefined) continue;
        for (const window of entry.windows)
          if (at < (plan.get(window)?.at ?? Number.POSITIVE_INFINITY)) plan.set(window, { open, window, at });
      }
    };
    await Promise.allSettled(parts.sort((one, other) => one.start - other.start).map(add));
    if (!this.#isClosed)
      this.#plan = [...[...plan.values()].sort((one, other) => other.at - one.at), ...this.#plan];
    this.#downloadAhead();
  }

  #downloadAhead(): void {
    const bytesOf = ({ chunks }: Window): number => (chunks.end - chunks.start) * chunkBytes;
    let ahead = [...this.#ahead].reduce((sum, window) => sum + bytesOf(window), 0);
    while (this.#requests < requestsAtOnce && ahead < mostAhead) {
      const next = this.#plan.pop();
      if (next === undefined) return;
      const { window } = next;
      if (window.waiting.size === 0 || this.#held.has(window)) continue;
      ahead += bytesOf(window);
      this.#ahead.add(window);
      this.#requests++;
      const held = this.#take(next);
      const failed = (error: unknown): void => {
        this.#ahead.delete(window);
        if (!isDamage(error)) this.#plan = [];
      };
      void held.content.catch(failed).then(() => {
        this.#requests--;
        this.#held.giveBack(held, this.#isClosed || window.waiting.size === 0);
        this.#downloadAhead();
      });
    }
  }
}

/** Returns how many of these ranges cover one and the same byte at most. */
function greatestOverlap(ranges: readonly Range[]): number {
  const ends = ranges.map(({ end }) => end).sort((one, other) => one - other);
  const starts = ranges.map(({ start }) => start).sort((one, other) => one - other);
  let ended = 0;
  let greatest = 1;
  for (const [index, start] of starts.entries()) {
    while ((ends[ended] ?? Number.POSITIVE_INFINITY) <= start) ended++;
    greatest = Math.max(greatest, index + 1 - ended);
  }
  return greatest;
}

/** The first byte of `range` that is within one of these, which ascend. */
function firstWithin(ranges: readonly Range[], range: Range): number | undefined {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ranges[middle]?.end ?? 0) <= range.start) low = middle + 1;
    else high = middle;
  }
  const found = ranges[low];
  return found !== undefined && found.start < range.end ? Math.max(found.start, range.start) : undefined;
}
