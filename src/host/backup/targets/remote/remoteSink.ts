import { allSucceed } from '../../../../util/queue.ts';
import { blockBytes, blockCount, hashBytes, isZero } from '../../images/blocks.ts';
import { type Job, marks, recordsOf, type Span, spansWith } from '../../images/jobs/job.ts';
import type { BlockSink } from '../repository/repository.ts';
import { decodeKnown, encodeJob, garbled, mostJobBytes } from './jobBytes.ts';
import type { RepositoryConnection } from './repositoryConnection.ts';
import { borrow, giveBack } from './spareMemory.ts';

/** A disk of a point that another machine makes. `takesJobs`: false up to 0.3.0, which needs whole blocks. */
export function remoteSink(
  ask: RepositoryConnection['ask'],
  disk: { draft: number; target: string },
  takesJobs: boolean,
): BlockSink {
  const hashes = async (first: number, count: number): Promise<Buffer> => {
    const { bytes } = await ask('draft.hashes', { ...disk, first, count, omitsZeros: true });
    if (bytes.length === 0) return Buffer.alloc(count * hashBytes);
    if (bytes.length !== count * hashBytes) throw garbled();
    return bytes;
  };
  if (takesJobs) {
    return {
      hashes,
      copiesJobs: true,
      known: async (blocks) =>
        decodeKnown((await ask('draft.known', { ...disk, blocks: [...blocks] })).bytes, blocks.length),
      write: async (job) => {
        const sent = encodeJob(job, borrow(mostJobBytes));
        if (sent.blocks.length > 0) await ask('draft.job', { ...disk, ...sent });
        giveBack(sent.bytes);
      },
    };
  }
  const writeBlocks = async (job: Job, { at, length, position }: Span): Promise<void> => {
    const [index, count] = [at / blockBytes, blockCount(length)];
    const own = job.hashes.subarray(index * hashBytes, (index + count) * hashBytes);
    const bytes = isZero(own) ? own : Buffer.concat([own, job.data.subarray(at, at + length)]);
    await ask('draft.write', { ...disk, first: position / blockBytes, count, length, bytes });
  };
  return {
    hashes,
    copiesJobs: true,
    known: async (blocks) => ({ hashes: await recordsOf(blocks, { bytes: hashBytes, gap: 64 }, hashes) }),
    write: async (job) => {
      const spans = [...spansWith(job, marks.pieces), ...spansWith(job, marks.cleared)];
      await allSucceed(spans.map((span) => writeBlocks(job, span)));
    },
  };
}
