import { blockBytes, pieceBytes } from '../blocks.ts';
import { type Job, marks, piecesInBlock } from '../jobs/job.ts';
import { covered, type Entry, eachRun, lengthOf, noEntry, subclustersOf } from '../qcow2/entries.ts';
import { mayShrink, packBlocks, unpackBlocks } from '../qcow2/frames.ts';
import { type Header, inSectors } from '../qcow2/layout.ts';
import type { OutputFile } from './outputFile.ts';

/** The frame of a usual block takes six pieces, so an attempt for a few changed ones is wasted. */
const leastPieces = 4;

interface Image extends Pick<Header, 'backing'> {
  file: Pick<OutputFile, 'read'>;
  /** What the image has already of each block of the job. */
  own: readonly Entry[];
}

/**
 * Compresses the blocks of a job whose frame is smaller than their marked pieces, by their index. A frame cannot be changed,
 * so in the `job` of the result, a block that has one already is marked whole.
 */
export async function withFrames(
  given: Job,
  { file, own, backing }: Image,
): Promise<{ job: Job; frames: Map<number, Buffer> }> {
  const job = { ...given, marks: given.marks.slice() };
  const tried: { index: number; block: Buffer }[] = [];
  for (const [index, mark] of given.marks.entries()) {
    const [pieces, entry] = [mark & marks.pieces, own[index] ?? noEntry];
    const block = job.data.subarray(index * blockBytes, (index + 1) * blockBytes);
    if (pieces === 0 || block.length < blockBytes) continue;
    if (job.isPartial === true && pieces !== marks.pieces) {
      const isOnZeros = backing === undefined && covered(entry) === 0;
      if (entry.frameBytes === 0 && !isOnZeros) continue;
      const old = isOnZeros ? Buffer.alloc(blockBytes) : await readOwnBlock(file, entry);
      eachRun(~subclustersOf(pieces), (start, end) => old.copy(block, start, start, end));
    }
    if (entry.frameBytes > 0) job.marks[index] = marks.pieces;
    const least = backing === undefined ? 1 : leastPieces;
    if (piecesIn(job.marks[index]) >= least && mayShrink(block)) tried.push({ index, block });
  }
  const packed = await packBlocks(tried.map(({ block }) => block));
  const frames = new Map<number, Buffer>();
  for (const [at, { index }] of tried.entries()) {
    const frame = packed[at];
    if (frame !== undefined && inSectors(frame.length) < piecesIn(job.marks[index]) * pieceBytes)
      frames.set(index, frame);
  }
  return { job, frames };
}

function piecesIn(mark = 0): number {
  let count = 0;
  for (let piece = 0; piece < piecesInBlock; piece++) count += (mark >> piece) & 1;
  return count;
}

/** The cluster of an entry, or what its frame holds. */
export async function readOwnBlock(file: Image['file'], entry: Entry): Promise<Buffer> {
  const stored = await file.read(entry.place, Buffer.allocUnsafe(lengthOf(entry)));
  const [block] = entry.frameBytes === 0 ? [stored] : await unpackBlocks([stored]);
  if (block !== undefined) return block;
  throw Object.assign(new Error('The storage does not return what was just written.'), { code: 'EIO' });
}
