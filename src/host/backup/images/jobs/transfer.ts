import pLimit from 'p-limit';
import { allSucceed } from '../../../../util/queue.ts';
import { copyBytes } from '../../../util/copyBytes.ts';
import { blockBytes, blockCount, differentBlocks, hashBytes, type Range } from '../blocks.ts';
import type { Image } from '../image.ts';
import { type JobTarget, jobBlocks, type Known, lengthOf, type Run, runsOf } from './job.ts';
import { threads } from './threads.ts';

export interface Pace {
  /** Jobs in progress: `readers` of them are read, the others hashed or written. */
  lanes: number;
  /** The most blocks in one request. */
  inRequest: number;
  /** Other threads are busy with this data, so the main one has time to hash it. */
  hasOwnThreads?: boolean;
}

const usualPace: Pace = { lanes: 6, inRequest: 16 };
const readers = 2;

export interface JobSource extends Pick<Image, 'size' | 'read'> {
  pace?: Pace | undefined;
  /** Set if the other machine can hash these bytes itself, as `hashesOf` would with SHA-256. */
  hashes?: ((offset: number, length: number) => Promise<Buffer>) | undefined;
}

/** What is wanted of one part of a disk. The ranges ascend, and count from the block `first`. */
export interface Section {
  first: number;
  ranges: readonly Range[];
  /** They are known to be zeros, and are not read. */
  areZeros?: boolean;
}

export interface TransferOptions {
  signal: AbortSignal;
  limiter?: { readonly step: number; take(bytes: number, signal: AbortSignal): Promise<void> } | undefined;
  /** Gets the number of bytes just read, and the position reached in the disk. */
  onRead?: ((bytes: number, position: number) => void) | undefined;
}

interface Next {
  blocks: number[];
  areZeros: boolean;
  known?: Known | undefined;
  /** The byte of the disk that is reached with it. */
  end: number;
}

/**
 * The data path of backups, copies, verifications and restores: reads blocks, has them hashed, and hands them to the
 * target. The main thread deals only in whole jobs. Rejects with the first error, once nothing is in progress.
 */
export async function transfer(
  from: JobSource,
  to: JobTarget,
  sections: AsyncIterable<Section> | Iterable<Section>,
  { signal, limiter, onRead }: TransferOptions,
): Promise<void> {
  const jobs = jobsOf(sections, from.pace, () => (limiter?.step ?? Number.POSITIVE_INFINITY) / blockBytes);
  const inTurn = pLimit(readers);
  const errors: unknown[] = [];
  let reached = 0;
  const prepare = async (): Promise<Next | undefined> => {
    const { done, value: next } = await jobs.next();
    signal.throwIfAborted();
    if (done === true || errors.length > 0) return undefined;
    return next.blocks.length === 0 ? next : { ...next, known: await to.known?.(next.blocks, next.areZeros) };
  };
  /** Resolves with the job after it. Another machine is asked about that in the same round trip as it gets this one. */
  const carryOut = async (next: Next): Promise<Next | undefined> => {
    const isRead = !next.areZeros && next.blocks.length > 0;
    if (isRead) await limiter?.take(lengthOf(next.blocks, from.size), signal);
    const { blocks, known } = isRead ? await withoutSame(from, to, next) : next;
    const length = lengthOf(blocks, from.size);
    const progress = (): void => {
      reached = Math.max(reached, Math.min(next.end, from.size));
      onRead?.(isRead ? length : 0, reached);
    };
    if (length === 0) {
      progress();
      return await prepare();
    }
    return await threads.withBuffer(length, async (data) => {
      if (isRead)
        await inTurn(() => (errors.length > 0 ? undefined : readBlocks(from, blocks, data).catch(fail)));
      else data.fill(0);
      if (errors.length > 0) throw errors[0];
      const job = { blocks, data, ...(await threads.scan(data, known, to.hashKind)) };
      return (await allSucceed([to.write(job).then(progress), prepare()]))[1];
    });
  };
  const fail = (error: unknown): void => void errors.push(error);
  const work = async (): Promise<void> => {
    for (let next = await prepare(); next !== undefined;) next = await carryOut(next);
  };
  const { lanes } = to.copiesJobs === true ? usualPace : (from.pace ?? usualPace);
  await Promise.all(Array.from({ length: lanes }, () => work().catch(fail)));
  if (errors.length > 0) throw errors[0];
  onRead?.(0, from.size);
}

/** A section with nothing to do gives an empty job, which shows that the work goes on. */
async function* jobsOf(
  sections: AsyncIterable<Section> | Iterable<Section>,
  pace: Pace | undefined,
  mostRead: () => number,
): AsyncGenerator<Next, void> {
  for await (const { first, ranges, areZeros = false } of sections) {
    if (pace?.hasOwnThreads !== true)
      threads.expect(ranges.reduce((sum, { start, end }) => sum + end - start, 0));
    const most = areZeros ? jobBlocks : Math.min(jobBlocks, Math.floor(mostRead()));
    let blocks: number[] = [];
    const job = (): Next => ({ blocks, areZeros, end: ((blocks.at(-1) ?? first - 1) + 1) * blockBytes });
    for (const { start, end } of ranges) {
      for (let block = start; block < end; block++) {
        if (blocks.push(first + block) < most) continue;
        yield job();
        blocks = [];
      }
    }
    yield job();
  }
}

export async function readBlocks(from: JobSource, blocks: readonly number[], data: Buffer): Promise<void> {
  const read = async ({ index, count, first }: Run): Promise<void> => {
    const into = data.subarray(index * blockBytes, (index + count) * blockBytes);
    const got = await from.read(first * blockBytes, into.length, into);
    if (got.length !== into.length)
      throw new RangeError(`read ${got.length} bytes instead of ${into.length}`);
    if (got.buffer !== into.buffer) copyBytes(got, into, 0);
  };
  await allSucceed(runsOf(blocks, { most: (from.pace ?? usualPace).inRequest }).map(read));
}

/** A source that hashes by itself need not send what the target has. */
async function withoutSame({ size, hashes }: JobSource, to: JobTarget, next: Next): Promise<Next> {
  if (hashes === undefined || next.known === undefined || to.hashKind === 'blake3') return next;
  const ask = async ({ first, count }: Run): Promise<Buffer> => {
    const length = Math.min(count * blockBytes, size - first * blockBytes);
    const got = await hashes(first * blockBytes, length);
    if (got.length === blockCount(length) * hashBytes) return got;
    throw new RangeError(`got ${got.length} bytes of hashes for ${length} bytes`);
  };
  const there = Buffer.concat(await allSucceed(runsOf(next.blocks, { most: usualPace.inRequest }).map(ask)));
  const blocks = differentBlocks(next.known.hashes, there).flatMap(({ start, end }) =>
    next.blocks.slice(start, end),
  );
  if (blocks.length === next.blocks.length) return next;
  return { ...next, blocks, known: blocks.length === 0 ? undefined : await to.known?.(blocks) };
}
