import { createHash } from 'node:crypto';
import { limits } from '../../../../../contract/limits.ts';
import { MiB } from '../../../../../util/units.ts';
import { keysOfPeriod } from '../../../../../vault/keys.ts';
import { type Range, split } from '../../../images/blocks.ts';
import { free, sweep } from '../../../images/deadBuffers.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { isDamage } from '../../repository/trouble.ts';
import { inAnyVersion, type Readable, type StoredObject, type StoredPart } from '../catalog/layers.ts';
import { AgeFile, bytesUpTo, chunkBytes } from '../format/age.ts';
import { damage } from '../format/damage.ts';
import { narrowBytes, parseIndex } from '../format/frames.ts';
import { fromSkippable, printsOf } from '../format/prints.ts';
import { periodOf } from '../format/signed.ts';
import { unpack } from '../format/zstd.ts';

/** A frame in a part. The range is that of the file in which its records lie. */
export interface Entry extends Range {
  at: number;
  length: number;
  windows: Window[];
}

/** Chunks of a part that come with one request. No two overlap, so no byte is downloaded twice. */
export interface Window {
  chunks: Range;
  /** The frames that have a byte in it, and were not unpacked yet. */
  waiting: Set<Entry>;
  /** The byte of the file at which the last of its frames ends. */
  end: number;
}

/** The most bytes that come with one request. With 0, each frame has a request of its own. */
export interface WindowSizes {
  /** The limit for frames that are close to each other in the file, and so are used up together. */
  close: number;
  /** The limit for any frames. A reader may hold such a window of every night at once. */
  scattered: number;
}

/** A part up to this size comes with the request for its index. */
const smallBytes = 4 * chunkBytes;
const hashedAtOnce = 4 * MiB;

/** A part whose header and index are known. */
export class OpenPart {
  readonly entries: Entry[];
  readonly windows: Window[];
  readonly #vault: Readable;
  readonly #part: StoredPart;
  readonly #file: AgeFile;

  private constructor(
    vault: Readable,
    part: StoredPart,
    file: AgeFile,
    beginning: Buffer,
    sizes: WindowSizes,
  ) {
    this.#vault = vault;
    this.#part = part;
    this.#file = file;
    this.entries = parseIndex(beginning).map((entry) => ({ ...entry, windows: [] }));
    this.windows = windowsOf(this.entries, Math.ceil(beginning.length / chunkBytes), sizes);
    const last = this.windows.at(-1)?.chunks ?? { start: 0, end: 0 };
    if (last.end > file.chunks) throw damage(`${part.name} is shorter than its index says`);
    // With its prints, a reader of all frames has seen the whole part.
    if (sizes.close > 0 && last.start > 0) last.end = file.chunks;
  }

  /** `beginning` is the plain content of its first window. */
  static open(
    vault: Readable,
    wanted: StoredPart,
    sizes: WindowSizes,
  ): Promise<{ open: OpenPart; beginning: Buffer }> {
    return inAnyVersion(vault, wanted, async (part) => {
      const isSmall = part.bytes <= Math.max(smallBytes, sizes.scattered);
      // A part with scattered changes is needed from its first place on, so their first window comes at once.
      const isScattered = part.end - part.start > Math.max(narrowBytes, 2 * part.bytes);
      const first = isScattered ? Math.max(1, Math.floor(sizes.scattered / chunkBytes)) : 1;
      const stored = await vault.store.get(
        part,
        0,
        Math.min(part.bytes, isSmall ? part.bytes : bytesUpTo(first)),
      );
      const file = await AgeFile.open(
        stored,
        part.bytes,
        keysOfPeriod(vault.keys, periodOf(part.key)).reading,
      );
      if (sha256(file.head) !== part.head) throw damage(`${part.name} is not the file that was written`);
      const beginning = file.plain(0, isSmall ? file.chunks : Math.min(first, file.chunks), stored);
      free(stored);
      return { open: new OpenPart(vault, part, file, beginning, sizes), beginning };
    });
  }

  get chunks(): number {
    return this.#file.chunks;
  }

  /** Downloads and decrypts these chunks. */
  async plain({ start, end }: Range): Promise<Buffer> {
    const from = this.#file.startOf(start);
    const stored = await this.#vault.store.get(this.#part, from, this.#file.startOf(end));
    try {
      return this.#file.plain(start, end, stored, from);
    } finally {
      sweep(stored.length);
      free(stored);
    }
  }
}

/** The `first` chunks came with the index. A window is held until the last of its frames is unpacked. */
function windowsOf(entries: readonly Entry[], first: number, sizes: WindowSizes): Window[] {
  let last: Window = { chunks: { start: 0, end: first }, waiting: new Set(), end: 0 };
  let beganAt = 0;
  const windows = [last];
  for (const entry of entries) {
    const end = Math.ceil((entry.at + entry.length) / chunkBytes);
    const before = last;
    const beginsInLast = entry.at < last.chunks.end * chunkBytes;
    const mostBytes = Math.abs(entry.start - beganAt) < narrowBytes ? sizes.close : sizes.scattered;
    const grows = windows.length > 1 && (end - last.chunks.start) * chunkBytes <= mostBytes;
    if (end > last.chunks.end && !grows) {
      last = { chunks: { start: last.chunks.end, end }, waiting: new Set(), end: 0 };
      beganAt = entry.start;
      windows.push(last);
    }
    last.chunks.end = Math.max(last.chunks.end, end);
    entry.windows = last !== before && beginsInLast ? [before, last] : [last];
    for (const window of entry.windows) {
      window.waiting.add(entry);
      window.end = Math.max(window.end, entry.end);
    }
  }
  return windows;
}

/** Copies a packed frame out of the plain content of its windows. */
export function packedFrame({ at, length, windows }: Entry, contents: readonly Buffer[]): Buffer {
  const packed = Buffer.allocUnsafeSlow(length).fill(0);
  contents.forEach((content, index) => {
    const offset = (windows[index]?.chunks.start ?? 0) * chunkBytes - at;
    if (-offset < content.length) content.copy(packed, Math.max(0, offset), Math.max(0, -offset));
  });
  return packed;
}

/** The prints of all that a part holds. A part that does not end with them is downloaded whole. */
export async function fetchPrints(vault: Readable, part: StoredPart, unit: number): Promise<Buffer> {
  const { open, beginning } = await OpenPart.open(vault, part, { close: hashedAtOnce, scattered: 0 });
  if (part.printsAt !== undefined) {
    const start = Math.floor(part.printsAt / chunkBytes);
    const plain = await open.plain({ start, end: open.chunks });
    return fromSkippable(plain.subarray(part.printsAt - start * chunkBytes));
  }
  const prints: Buffer[] = [];
  const contents = new Map(open.windows.slice(0, 1).map((window) => [window, beginning]));
  for (const entry of open.entries) {
    for (const window of contents.keys()) if (!entry.windows.includes(window)) contents.delete(window);
    for (const window of entry.windows)
      if (!contents.has(window)) contents.set(window, await open.plain(window.chunks));
    const records = await unpack(packedFrame(entry, [...contents.values()]), limits.vaultFrame);
    prints.push(printsOf(records, unit));
    free(records);
  }
  return Buffer.concat(prints);
}

/** Downloads an object, and tells whether it is what was written. */
export async function isAsWritten(
  vault: Readable,
  wanted: StoredObject,
  onRead: (bytes: number) => void,
): Promise<boolean> {
  const compare = async (object: StoredObject): Promise<true> => {
    const hash = createHash('sha256');
    for (const { start, end } of split([{ start: 0, end: object.bytes }], hashedAtOnce)) {
      const bytes = await vault.store.get(object, start, end);
      hash.update(bytes);
      sweep(bytes.length);
      free(bytes);
      onRead(end - start);
    }
    if (hash.digest('hex') !== object.sha256) throw damage('it is not what was written');
    return true;
  };
  return await inAnyVersion(vault, wanted, compare).catch((error: unknown) =>
    isDamage(error) ? false : Promise.reject(error),
  );
}
