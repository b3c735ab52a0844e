// Jobs as they cross the network: only what the other machine lacks.
import { MinimeError } from '../../../../contract/errors.ts';
import { copyBytes } from '../../../util/copyBytes.ts';
import { blockBytes, hashBytes, isZero } from '../../images/blocks.ts';
import { entryBytes, seedBytes } from '../../images/jobs/fingerprints.ts';
import { isChanged, type Job, jobBlocks, type Known, marks, spansOf } from '../../images/jobs/job.ts';

/** The hashes of changed blocks, new entries for the cache, and the marked pieces. */
function partsOf(job: Job): Buffer[] {
  const parts: Buffer[] = [];
  job.marks.forEach((mark, index) => {
    if (isChanged(mark)) parts.push(job.hashes.subarray(index * hashBytes, (index + 1) * hashBytes));
    if ((mark & marks.learned) !== 0)
      parts.push(job.entries.subarray(index * entryBytes, (index + 1) * entryBytes));
  });
  return [...parts, ...spansOf(job).map(({ at, length }) => job.data.subarray(at, at + length))];
}

const lengthOf = (parts: readonly Buffer[]): number => parts.reduce((sum, { length }) => sum + length, 0);

export const mostJobBytes = jobBlocks * (blockBytes + hashBytes + entryBytes);

/** Leaves out the blocks of which there is nothing to say. `into`: has `mostJobBytes`. */
export function encodeJob(job: Job, into: Buffer): { blocks: number[]; marks: number[]; bytes: Buffer } {
  const parts = partsOf(job);
  const bytes = into.subarray(0, lengthOf(parts));
  let at = 0;
  for (const part of parts) {
    copyBytes(part, bytes, at);
    at += part.length;
  }
  return {
    blocks: job.blocks.filter((_, index) => job.marks[index] !== 0),
    marks: [...job.marks].filter((mark) => mark !== 0),
    bytes,
  };
}

/** `data`: gets the marked pieces. */
export function decodeJob(sent: ReturnType<typeof encodeJob>, data: Buffer): Job {
  const { blocks, bytes } = sent;
  const job = {
    blocks,
    data,
    isPartial: true,
    marks: Uint32Array.from(sent.marks),
    hashes: Buffer.alloc(blocks.length * hashBytes),
    entries: Buffer.alloc(blocks.length * entryBytes),
  };
  const parts = partsOf(job);
  if (sent.marks.length !== blocks.length || !sent.marks.every(isMark) || lengthOf(parts) !== bytes.length)
    throw garbled();
  let at = 0;
  for (const part of parts) {
    copyBytes(bytes.subarray(at, at + part.length), part, 0);
    at += part.length;
  }
  return job;
}

function isMark(mark: number): boolean {
  const change = mark & ~marks.learned;
  return change <= marks.cleared || change === (marks.pieces | marks.uncompared);
}

/** The hashes; with a cache, its seed; and its entries, unless all are empty. */
export const encodeKnown = ({ hashes, cache }: Known): Buffer =>
  Buffer.concat(
    cache === undefined ? [hashes] : [hashes, cache.seed, ...(isZero(cache.entries) ? [] : [cache.entries])],
  );

export function decodeKnown(bytes: Buffer, blocks: number): Known {
  const [seedAt, entriesAt] = [blocks * hashBytes, blocks * hashBytes + seedBytes];
  // Of its own: a thread would get a copy of all the memory behind `bytes`.
  const whole = Buffer.alloc(entriesAt + blocks * entryBytes);
  if (![seedAt, entriesAt, whole.length].includes(bytes.length)) throw garbled();
  bytes.copy(whole);
  const cache = { seed: whole.subarray(seedAt, entriesAt), entries: whole.subarray(entriesAt) };
  return { hashes: whole.subarray(0, seedAt), cache: bytes.length === seedAt ? undefined : cache };
}

export const garbled = (): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'The blocks that came from the other machine do not fit their description, or the disk.',
  });
