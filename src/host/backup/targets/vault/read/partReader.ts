import { LRUCache } from 'lru-cache';
import { limits } from '../../../../../contract/limits.ts';
import { allSucceed } from '../../../../../util/queue.ts';
import { MiB } from '../../../../../util/units.ts';
import { keysOfPeriod } from '../../../../../vault/keys.ts';
import { type ObjectVersion } from '../../../../../vault/objectStore.ts';
import type { Range } from '../../../images/blocks.ts';
import { free, sweep } from '../../../images/deadBuffers.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { isDamage, isLost } from '../../repository/trouble.ts';
import { longestChain } from '../catalog/chains.ts';
import { type Vault } from '../catalog/vault.ts';
import { AgeFile, beginningBytes, chunkBytes } from '../format/age.ts';
import { damage } from '../format/damage.ts';
import { applyFrame, parseIndex } from '../format/frames.ts';
import { type Part } from '../format/seal.ts';
import { periodOf } from '../format/signed.ts';
import { unpack } from '../format/zstd.ts';
import { type CachedFrame, FrameCache } from './frameCache.ts';

export type StoredPart = Part & ObjectVersion;
type Entry = ReturnType<typeof parseIndex>[number];

interface OpenPart {
  part: StoredPart;
  file: AgeFile;
  index: Entry[];
  /** The chunk that was read last. The next frame begins in it. */
  tail: { number: number; plain: Buffer };
}

const overlap = (one: Range, other: Range): boolean => one.start < other.end && other.start < one.end;
const layersAtOnce = 8;

/** Reads a file from the parts of a chain, by ranges. */
export class PartReader {
  readonly #vault: Pick<Vault, 'store' | 'keys'>;
  readonly #parts: LRUCache<string, Promise<OpenPart>>;
  readonly #frames: FrameCache;

  /** Each of the `points` has a part of its data, one of its hashes, and a frame in use. */
  constructor(vault: Pick<Vault, 'store' | 'keys'>, points: number) {
    this.#vault = vault;
    this.#parts = new LRUCache({ max: 64 + 2 * points });
    this.#frames = new FrameCache(4 * MiB + (Math.min(points, longestChain) * MiB) / 2);
  }

  /** Applies these parts, in their order, to `into`, which holds the file from `start` on. */
  async fill(parts: readonly StoredPart[], start: number, into: Buffer): Promise<Buffer> {
    const wanted = { start, end: start + into.length };
    for (const layers = parts.filter((part) => overlap(part, wanted)); layers.length > 0; ) {
      const opened = await allSucceed(layers.splice(0, layersAtOnce).map((part) => this.#opened(part)));
      const taken = opened.flatMap((part) => this.#take(part, wanted));
      try {
        for (const records of await allSucceed(taken.map(({ frame }) => frame.records)))
          applyFrame(records, start, into);
      } finally {
        for (const { frame, entry } of taken)
          this.#frames.giveBack(frame, entry.start >= start && entry.end <= wanted.end);
      }
    }
    return into;
  }

  /** Frames that lie side by side come with one request. */
  #take(open: OpenPart, wanted: Range): { entry: Entry; frame: CachedFrame }[] {
    const keyOf = ({ at }: Entry): string => `${open.part.key} ${at}`;
    const entries = open.index.filter((entry) => overlap(entry, wanted));
    const runs: Entry[][] = [];
    let end = -1;
    for (const entry of entries.filter((each) => !this.#frames.has(keyOf(each)))) {
      if (entry.at !== end) runs.push([]);
      runs.at(-1)?.push(entry);
      end = entry.at + entry.length;
    }
    const reads = runs.map((run) => this.#read(open, run));
    const make = async (entry: Entry): Promise<Buffer> => {
      const packed = await reads[runs.findIndex((run) => run.includes(entry))];
      return await unpack(packed?.get(entry) ?? Buffer.alloc(0), limits.vaultFrame);
    };
    return entries.map((entry) => ({ entry, frame: this.#frames.take(keyOf(entry), () => make(entry)) }));
  }

  async #read(open: OpenPart, run: readonly Entry[]): Promise<Map<Entry, Buffer>> {
    const { part, file, tail } = open;
    const first = Math.floor((run[0]?.at ?? 0) / chunkBytes);
    const end = Math.ceil(Math.max(...run.map(({ at, length }) => at + length)) / chunkBytes);
    if (end > file.chunks) throw damage(`${part.name} is shorter than its index says`);
    const from = file.startOf(tail.number === first ? first + 1 : first);
    const stored =
      from < file.startOf(end) ? await this.#vault.store.get(part, from, file.startOf(end)) : Buffer.alloc(0);
    const packed = new Map(run.map((entry) => [entry, Buffer.alloc(entry.length)]));
    for (let number = first; number < end; number++) {
      const plain = number === tail.number ? tail.plain : file.chunk(number, stored, from);
      for (const [{ at }, frame] of packed) {
        const offset = number * chunkBytes - at;
        if (-offset < plain.length) plain.copy(frame, Math.max(0, offset), Math.max(0, -offset));
      }
      open.tail = { number, plain };
    }
    sweep(3 * stored.length);
    free(stored);
    return packed;
  }

  #opened(part: StoredPart): Promise<OpenPart> {
    const opening = this.#parts.get(part.key) ?? this.#open(part);
    this.#parts.set(part.key, opening);
    opening.catch(() => this.#parts.delete(part.key));
    return opening;
  }

  /** In a copy of the vault, its version has another ID. */
  async #open(part: StoredPart): Promise<OpenPart> {
    try {
      return await this.#openVersion(part);
    } catch (error) {
      if (isLost(error)) throw error;
      for await (const { key, version, bytes } of this.#vault.store.list(part.key)) {
        if (key !== part.key || bytes !== part.bytes || version === part.version) continue;
        const other = await this.#openVersion({ ...part, version }).catch((again: unknown) =>
          isDamage(again) ? undefined : Promise.reject(again),
        );
        if (other !== undefined) return other;
      }
      throw error;
    }
  }

  async #openVersion(part: StoredPart): Promise<OpenPart> {
    const { store, keys } = this.#vault;
    const beginning = await store.get(part, 0, Math.min(part.bytes, beginningBytes));
    const file = await AgeFile.open(beginning, part.bytes, keysOfPeriod(keys, periodOf(part.key)).reading);
    if (sha256(file.head) !== part.head) throw damage(`${part.name} is not the file that was written`);
    const plain = file.chunk(0, beginning);
    return { part, file, index: parseIndex(plain), tail: { number: 0, plain } };
  }
}
