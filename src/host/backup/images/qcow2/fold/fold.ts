import { statfs } from 'node:fs/promises';
import { MiB } from '../../../../../util/units.ts';
import { blockBytes } from '../../blocks.ts';
import { sweep } from '../../deadBuffers.ts';
import { jobBlocks } from '../../jobs/job.ts';
import { covered, eachRun, entriesInTable, lengthOf, noEntry } from '../entries.ts';
import type { Wanted } from '../readSpans.ts';
import type { EditedImage } from './editedImage.ts';
import type { Change, LowerImage } from './lowerImage.ts';

/** Bounds the memory of a round, in which both images hold each table that they have used. */
const tablesInRound = 128;
/** With room for such a round, there is also room for the reference counts and the manifests. */
const plentyBytes = 32 * MiB;

export interface FoldOptions {
  signal: AbortSignal;
  /** The most that is written before the upper image gives up as much. Less if the storage has little room. */
  roundBytes: number;
  /** Rejects if nothing more may be written. */
  mustGoOn: () => Promise<void>;
  /** `share`: 0 to 1. */
  onProgress: (share: number) => void;
}

/**
 * Moves all that an overlay holds into the image below it, in rounds. After each, the overlay forgets what was moved, so the
 * two never take more than one round of additional room. If it is cut off, another call goes on.
 */
export async function fold(upper: EditedImage, lower: LowerImage, options: FoldOptions): Promise<void> {
  const { signal, mustGoOn, onProgress } = options;
  await upper.scan(signal);
  await mustGoOn();
  await lower.begin(upper.header, signal);
  let round = { bytes: 0, tables: 0, most: await bytesForRound(upper, options) };
  let hasBegun = false;
  const endRound = async (): Promise<void> => {
    await mustGoOn();
    await lower.commit();
    await mustGoOn();
    if (!hasBegun) await upper.begin();
    hasBegun = true;
    await upper.commit();
    round = { bytes: 0, tables: 0, most: await bytesForRound(upper, options) };
  };
  const tables = upper.tableCount;
  // From the end, so that the overlay also shrinks where files cannot have holes.
  for (let table = tables - 1; table >= 0; table--) {
    if (!upper.hasTable(table)) continue;
    const left = await blocksOf(table, upper);
    for (round.tables++; left.length > 0;) {
      signal.throwIfAborted();
      const count = Math.min(jobBlocks, Math.ceil(round.most / blockBytes));
      const changes = await changesOf(table, left.splice(-count), upper);
      await mustGoOn();
      round.bytes += await lower.put(changes);
      for (const { block } of changes) upper.set(block, noEntry);
      sweep(changes.length * blockBytes);
      if (round.bytes >= round.most) await endRound();
    }
    if (round.tables >= tablesInRound) await endRound();
    onProgress(1 - table / tables);
  }
  await mustGoOn();
  // The overlay is about to be replaced, so it need not forget the last round, unless that room is needed.
  await (round.most < plentyBytes ? endRound() : lower.commit());
  await lower.finish();
}

/** Others write to the same storage, so most of its room stays theirs. */
async function bytesForRound({ file }: EditedImage, { roundBytes }: FoldOptions): Promise<number> {
  const { bavail, bsize } = await statfs(file.path);
  return Math.max(blockBytes, Math.min(roundBytes, (bavail * bsize) / 4));
}

async function blocksOf(table: number, upper: EditedImage): Promise<number[]> {
  await upper.openTable(table);
  const blocks = Array.from({ length: entriesInTable }, (_, index) => table * entriesInTable + index);
  return blocks.filter((block) => covered(upper.entry(block)) !== 0);
}

async function changesOf(table: number, blocks: readonly number[], upper: EditedImage): Promise<Change[]> {
  await upper.openTable(table);
  const wanted: Wanted[] = [];
  const changes = blocks.map((block) => {
    const entry = upper.entry(block);
    const stored = Buffer.allocUnsafe(lengthOf(entry));
    if (entry.frameBytes > 0) wanted.push({ position: entry.place, into: stored });
    else
      eachRun(entry.data, (start, end) =>
        wanted.push({ position: entry.place + start, into: stored.subarray(start, end) }),
      );
    return { block, entry, stored };
  });
  await upper.file.read(wanted);
  return changes;
}
