import { blockBytes, pieceBytes } from '../blocks.ts';
import type { HashKind } from '../hashes/hashKind.ts';

/** The most blocks in a job: 4 MiB. */
export const jobBlocks = 64;
export const piecesInBlock = blockBytes / pieceBytes;

/** What is to happen to a block. */
export const marks = {
  /** One bit for each piece to write, the lowest for the first. */
  pieces: 0xffff,
  /** It is all zeros now. */
  cleared: 0x1_0000,
  /** With all pieces: it differs somewhere, and only the old data can tell where. */
  uncompared: 0x2_0000,
  /** The cache lacks its entry. */
  learned: 0x4_0000,
} as const;

export const isChanged = (mark: number): boolean => (mark & (marks.pieces | marks.cleared)) !== 0;

/** What a target knows of the blocks of a job, one after the other. */
export interface Known {
  hashes: Buffer;
  /** See `Fingerprints`. */
  cache?: { seed: Buffer; entries: Buffer } | undefined;
}

/** How the blocks of a job differ from that. */
export interface Scanned {
  hashes: Buffer;
  marks: Uint32Array;
  /** For the cache. Only those of blocks that are marked `learned` count. */
  entries: Buffer;
}

export interface Job extends Scanned {
  /** Their numbers, ascending. */
  blocks: readonly number[];
  /** These blocks without gaps; the last of a disk may be short. It is used again once the job is done. */
  data: Buffer;
  /** Only the marked pieces of `data` are what the disk has, since no more was sent to this machine. */
  isPartial?: boolean;
}

/** Where jobs go. Several are in progress at a time, never with the same block. */
export interface JobTarget {
  /** Without it, the target is empty, and gets every block that is not zeros. `areZeros` describes the source. */
  known?: ((blocks: readonly number[], areZeros?: boolean) => Promise<Known>) | undefined;
  write(job: Job): Promise<void>;
  /** The kind of the hashes that it knows and gets. Without one, a disk is hashed with SHA-256, and a point with its own kind. */
  readonly hashKind?: HashKind | undefined;
  /** It copies each job in progress, so more of them would cost twice the memory. */
  copiesJobs?: boolean;
}

/** Blocks of a job that are near each other. `index` and `count`: among those of the job. */
export interface Run {
  index: number;
  count: number;
  first: number;
  /** Blocks of the disk from the first to the last. Equals `count` without gaps. */
  reach: number;
}

/** Joins blocks with at most `gap` others between them. */
export function runsOf(blocks: readonly number[], { most = jobBlocks, gap = 0 } = {}): Run[] {
  const runs: Run[] = [];
  let run: Run | undefined;
  blocks.forEach((block, index) => {
    if (run === undefined || run.count === most || block - run.first - run.reach > gap) {
      run = { index, count: 0, first: block, reach: 0 };
      runs.push(run);
    }
    run.count++;
    run.reach = block - run.first + 1;
  });
  return runs;
}

/** Collects a record of `bytes` for each block, from a list that `read` gives in parts. */
export async function recordsOf(
  blocks: readonly number[],
  { bytes, gap }: { bytes: number; gap: number },
  read: (first: number, count: number) => Promise<Buffer>,
): Promise<Buffer> {
  const records = Buffer.alloc(blocks.length * bytes);
  const collect = async ({ index, count, first, reach }: Run): Promise<void> => {
    const part = await read(first, reach);
    for (let each = index; each < index + count; each++) {
      const at = ((blocks[each] ?? 0) - first) * bytes;
      part.copy(records, each * bytes, at, at + bytes);
    }
  };
  await Promise.all(runsOf(blocks, { gap }).map(collect));
  return records;
}

/** Bytes of a buffer from `at` on, and their `position` in a file or disk. */
export interface Span {
  at: number;
  length: number;
  position: number;
}

/** Appends a span, or makes the last one longer. */
export function addSpan(spans: Span[], at: number, length: number, position: number): void {
  const last = spans[spans.length - 1];
  if (last !== undefined && last.at + last.length === at && last.position + last.length === position)
    last.length += length;
  else if (length > 0) spans.push({ at, length, position });
}

export const bytesIn = (spans: readonly Span[]): number => spans.reduce((sum, { length }) => sum + length, 0);

/** The marked pieces of a job. `places`: where each block begins, by default in the disk. */
export function spansOf(job: Pick<Job, 'blocks' | 'marks' | 'data'>, places?: readonly number[]): Span[] {
  const spans: Span[] = [];
  job.blocks.forEach((block, index) => {
    const place = places?.[index] ?? block * blockBytes;
    const pieces = (job.marks[index] ?? 0) & marks.pieces;
    const step = pieces === marks.pieces ? piecesInBlock : 1;
    for (let piece = 0; pieces >> piece !== 0; piece += step) {
      const at = index * blockBytes + piece * pieceBytes;
      if (((pieces >> piece) & 1) === 1 && at < job.data.length)
        addSpan(spans, at, Math.min(step * pieceBytes, job.data.length - at), place + piece * pieceBytes);
    }
  });
  return spans;
}

/** The whole blocks of a job that have any bit of this mark. */
export const spansWith = (job: Job, mark: number): Span[] =>
  spansOf({ ...job, marks: job.marks.map((each) => ((each & mark) === 0 ? 0 : marks.pieces)) });

/** The length of the `data` of a job. `size`: of the disk. */
export const lengthOf = (blocks: readonly number[], size: number): number =>
  blocks.length * blockBytes - Math.max(0, ((blocks.at(-1) ?? -1) + 1) * blockBytes - size);
