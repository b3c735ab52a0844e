// Sends again what outdated parts still hold, so that the new point can drop them. It takes the place of new full copies.
//
// The parts of a point, applied in turn, give its disk. So a piece of an old part that differs from the disk is overwritten by
// a later part, and the old part is needed only for its other pieces. Those are read from the restore point, and checked.

import {
  blockBytes,
  blockCount,
  hashBytes,
  isZero,
  pieceBytes,
  type Range,
  union,
} from '../../../images/blocks.ts';
import { sweep } from '../../../images/deadBuffers.ts';
import type { Job } from '../../../images/jobs/job.ts';
import { readChecked, type Select } from '../../repository/images/readChecked.ts';
import { openRenewable } from '../../repository/images/renewable.ts';
import { storedDisk } from '../../repository/points/points.ts';
import { isDamage } from '../../repository/trouble.ts';
import { isOfHashes, type Readable } from '../catalog/layers.ts';
import type { Change } from '../format/frames.ts';
import { type PrintedRecord, printAt, printOf, recordsIn } from '../format/prints.ts';
import { fetchPrints } from '../read/openPart.ts';
import { type InheritedPart, stillUsed } from './inherited.ts';
import { chooseOutdated } from './outdated.ts';
import { type FileWork, packed, sendFile, unitOf } from './partWriter.ts';
import type { Sending, SentDisk } from './sendDisk.ts';

const enough = new Error('Enough was sent again for one night.');

/** Sends again as much as has changed, or until `mustEnd`. Adds the new parts to `sent`, and marks the old ones there. */
export async function sendAgain(sending: Sending, sent: SentDisk, mustEnd: () => boolean): Promise<void> {
  const { inherited, disk } = sent;
  if (inherited === undefined) return;
  const { points, point, signal } = sending.source;
  const stored = storedDisk(points, point, disk);
  for (const areHashes of [true, false]) {
    const unit = unitOf(areHashes);
    const fresh = sent.parts.filter((part) => isOfHashes(part) === areHashes);
    if (fresh.length === 0 || mustEnd()) continue;
    const budget = Math.max(
      blockBytes / (areHashes ? 128 : 1),
      fresh.reduce((sum, { plain = 0 }) => sum + plain, 0),
    );
    const old = stillUsed(inherited).filter(({ part }) => isOfHashes(part) === areHashes);
    const reader = await openRenewable(point.repository, stored);
    const read = (offset: number): Promise<Buffer> => {
      signal.throwIfAborted();
      return areHashes
        ? reader.hashes(offset / unit, 1)
        : reader.read(offset, Math.min(unit, disk.size - offset));
    };
    let chosen: InheritedPart[];
    try {
      chosen = await chooseOutdated(old, { newParts: fresh.length, budget, unit, read });
    } finally {
      await reader.close();
    }
    if (chosen.length === 0) continue;
    const mover = new Mover(sending.vault, chosen, { unit, budget, mustEnd, size: disk.size });
    const work: FileWork = async (_from, add) => {
      const send = async (changes: Change[]): Promise<void> => await add(await packed(changes, areHashes), 0);
      const select: Select = (first, hashes) =>
        areHashes ? mover.withHashes(first, hashes, send) : mover.blocksOf(first, hashes, send);
      // One job at a time, so that all before the place where it ends is done.
      const pace = { lanes: 1, inRequest: 16, hasOwnThreads: true };
      const write = (job: Job): Promise<void> => mover.withJob(job, send);
      await readChecked({ repository: point.repository, signal }, stored, { write }, { select, pace }).catch(
        (error: unknown) => (error === enough ? undefined : Promise.reject(error)),
      );
    };
    const name = `${disk.target}.again${areHashes ? '.hashes' : ''}`;
    sent.parts.push(...(await sendFile(sending.upload, { name, areHashes, isForgotten: true }, work)));
    mover.markOldParts();
  }
}

/** What an old part has written. Without `prints`, all of it counts as still needed. */
interface Content {
  records: PrintedRecord[];
  prints: Buffer | undefined;
}

/** One record of an old part, as far as it lies within a page of the disk. */
interface Candidate extends Range {
  record: PrintedRecord;
  prints: Buffer | undefined;
}

interface MoverOptions {
  unit: number;
  /** Bytes, unpacked. */
  budget: number;
  mustEnd: () => boolean;
  /** The size of the disk. */
  size: number;
}

type Send = (changes: Change[]) => Promise<void>;

/** Walks through a file once, and finds what the chosen parts still hold. */
class Mover {
  readonly #vault: Readable;
  readonly #chosen: Set<InheritedPart>;
  readonly #options: MoverOptions;
  /** Holds only the parts that reach into the present page. */
  readonly #contents = new Map<InheritedPart, Content>();
  /**
   * Has an entry for each block that is selected and not sent yet. The next page is selected while the last
   * job of this one is read.
   */
  readonly #byBlock = new Map<number, Candidate[]>();
  #spent = 0;
  /** All before this byte of the file is done. */
  #reached = Number.POSITIVE_INFINITY;

  constructor(vault: Readable, chosen: readonly InheritedPart[], options: MoverOptions) {
    this.#vault = vault;
    this.#chosen = new Set(chosen);
    this.#options = options;
  }

  /** Call this only once all that was sent is stored. */
  markOldParts(): void {
    for (const each of this.#chosen) {
      if (each.part.end <= this.#reached) each.isDropped = true;
      else if (each.part.start < this.#reached) each.moved = Math.max(each.moved, this.#reached);
    }
  }

  /** Sends the old hashes of this page again, and selects no block. */
  async withHashes(first: number, hashes: Buffer, send: Send): Promise<Range[]> {
    const start = first * hashBytes;
    const candidates = await this.#candidatesIn({ start, end: start + hashes.length });
    const pieces = new Set<number>();
    for (const candidate of candidates) this.#addSame(candidate, candidate, hashes, start, pieces);
    const sorted = [...pieces].sort((one, other) => one - other);
    const [next] = sorted.splice(Math.max(0, Math.ceil((this.#options.budget - this.#spent) / hashBytes)));
    this.#spent += sorted.length * hashBytes;
    await send(this.#changesOf(sorted, hashes, start));
    if (next !== undefined) this.#endAt(next);
    return [];
  }

  /** Sends the zeros of this page, and selects the other blocks that an old part has written. */
  async blocksOf(first: number, hashes: Buffer, send: Send): Promise<Range[]> {
    const { size } = this.#options;
    const start = first * blockBytes;
    const end = Math.min(size, start + (hashes.length / hashBytes) * blockBytes);
    const zeros: Range[] = [];
    const selected = new Set<number>();
    for (const candidate of await this.#candidatesIn({ start, end })) {
      for (let block = Math.floor(candidate.start / blockBytes); block < blockCount(candidate.end); block++) {
        const at = (block - first) * hashBytes;
        if (!isZero(hashes.subarray(at, at + hashBytes))) {
          this.#byBlock.set(block, [...(this.#byBlock.get(block) ?? []), candidate]);
          selected.add(block);
        } else if (candidate.record.at === undefined && candidate.prints !== undefined) {
          // Data in a block that is zeros now was overwritten by a later record of zeros. But zeros may hide older data.
          zeros.push({ start: block * blockBytes, end: Math.min(size, (block + 1) * blockBytes) });
        }
      }
    }
    await send(union(zeros));
    return union([...selected].map((block) => ({ start: block - first, end: block - first + 1 })));
  }

  async withJob({ blocks, data }: Job, send: Send): Promise<void> {
    const changes: Change[] = [];
    const isOver = this.#options.mustEnd();
    for (const [index, block] of blocks.entries()) {
      const start = block * blockBytes;
      if (isOver || this.#spent >= this.#options.budget) {
        await send(changes);
        this.#endAt(start);
      }
      const bytes = data.subarray(index * blockBytes, (index + 1) * blockBytes);
      const pieces = new Set<number>();
      for (const candidate of this.#byBlock.get(block) ?? [])
        this.#addSame(candidate, { start, end: start + bytes.length }, bytes, start, pieces);
      this.#byBlock.delete(block);
      this.#spent += pieces.size * pieceBytes;
      changes.push(...this.#changesOf([...pieces], bytes, start));
    }
    await send(changes);
    sweep(data.length);
  }

  #endAt(offset: number): never {
    this.#reached = offset;
    throw enough;
  }

  /** Adds the offsets of its pieces within `range` that may be what `bytes` has. Those are the file from `start` on. */
  #addSame(
    { record, prints, ...own }: Candidate,
    range: Range,
    bytes: Buffer,
    start: number,
    pieces: Set<number>,
  ): void {
    const { unit } = this.#options;
    for (let at = Math.max(own.start, range.start); at < Math.min(own.end, range.end); at += unit)
      if (prints === undefined || printAt(prints, record, at, unit) === printOf(bytes, at - start, unit))
        pieces.add(at);
  }

  #changesOf(pieces: readonly number[], bytes: Buffer, from: number): Change[] {
    const end = (start: number): number => Math.min(start + this.#options.unit, from + bytes.length);
    return union(pieces.map((start) => ({ start, end: end(start) }))).map((range) => ({
      ...range,
      data: bytes.subarray(range.start - from, range.end - from),
    }));
  }

  async #candidatesIn(page: Range): Promise<Candidate[]> {
    const candidates: Candidate[] = [];
    for (const each of this.#chosen) {
      const from = Math.max(page.start, each.moved);
      if (each.part.end <= page.start) this.#contents.delete(each);
      if (each.part.end <= from || Math.max(from, each.part.start) >= page.end) continue;
      const content = this.#contents.get(each) ?? (await this.#contentOf(each));
      if (content === undefined) continue;
      this.#contents.set(each, content);
      for (const record of content.records) {
        const [start, end] = [Math.max(record.start, from), Math.min(record.end, page.end)];
        if (start < end) candidates.push({ start, end, record, prints: content.prints });
      }
    }
    return candidates;
  }

  /** Undefined if the part is damaged. It stays then, until a check has marked it. */
  async #contentOf(each: InheritedPart): Promise<Content | undefined> {
    const { part } = each;
    // A part of a full copy of format 1 has all data of its range, and nothing lies below it. That saves its download.
    if (part.samples === undefined && part.name.includes('.whole.') && !isOfHashes(part))
      return { records: [{ start: part.start, end: part.end, at: undefined }], prints: undefined };
    try {
      const prints = await fetchPrints(this.#vault, part, this.#options.unit);
      return { records: recordsIn(prints, this.#options.unit), prints };
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#chosen.delete(each);
      return undefined;
    }
  }
}
