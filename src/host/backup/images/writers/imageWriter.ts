import { allSucceed } from '../../../../util/queue.ts';
import { MiB } from '../../../../util/units.ts';
import { blockBytes, differentBytes, pieceBytes, split } from '../blocks.ts';
import type { Image } from '../image.ts';
import {
  bytesIn,
  type Job,
  type JobTarget,
  marks,
  piecesInBlock,
  type Span,
  spansOf,
  spansWith,
} from '../jobs/job.ts';
import { BadImage } from '../qcow2/qcow2File.ts';

/** An image that is being made. It is complete after `flush`, and takes no more jobs then. */
export interface ImageWriter extends Omit<Image, 'write'> {
  /** Writes the marked pieces, and clears the blocks that are marked so. */
  put(job: Job): Promise<void>;
  /** Bytes of data in its file. Only an image that may compress them tells. */
  readonly written?: number;
}

/** Passes the marked pieces of jobs to something that takes plain writes, of up to 1 MiB. */
export const plainTarget = (write: Image['write']): JobTarget => ({
  write: async (job) => {
    const writes = spansOf(job).flatMap(({ at, length, position }) =>
      [...split([{ start: 0, end: length }], MiB)].map(({ start, end }) =>
        write(position + start, job.data.subarray(at + start, at + end)),
      ),
    );
    await allSucceed(writes);
  },
});

export async function writeZeros(write: Image['write'], job: Job): Promise<void> {
  for (const { length, position } of spansWith(job, marks.cleared))
    await write(position, Buffer.alloc(length));
}

/** For formats that only QEMU writes, and for embedded hosts. */
export const plainWriter = (image: Image): ImageWriter => ({
  size: image.size,
  read: (offset, length) => image.read(offset, length),
  put: async (job) => {
    const write: Image['write'] = (offset, data) => image.write(offset, data);
    await plainTarget(write).write(job);
    await writeZeros(write, job);
  },
  flush: () => image.flush(),
  close: () => image.close(),
});

/** Writes only what differs, also of blocks that are not compared yet. Resolves with the number of those bytes. */
export async function putDifferent(image: ImageWriter, given: Job): Promise<number> {
  const job = await compared(image, given);
  await image.put(job);
  return bytesIn(spansOf(job));
}

/** The same job, in which blocks that were not compared yet have only the pieces marked that differ from `image`. */
export async function compared(image: Pick<Image, 'read'>, given: Job): Promise<Job> {
  const job = { ...given, marks: given.marks.map((mark) => ((mark & marks.uncompared) === 0 ? mark : 0)) };
  const compare = async ({ at, length, position }: Span): Promise<void> => {
    // Where the old data cannot be unpacked, all is written.
    const different = await image.read(position, length).then(
      (old) => differentBytes(old, job.data.subarray(at, at + length)),
      (error: unknown) => (error instanceof BadImage ? [{ start: 0, end: length }] : Promise.reject(error)),
    );
    for (const { start, end } of different) {
      for (let byte = at + start; byte < at + end; byte += pieceBytes) {
        const index = Math.floor(byte / blockBytes);
        job.marks[index] = (job.marks[index] ?? 0) | (1 << ((byte / pieceBytes) % piecesInBlock));
      }
    }
  };
  await allSucceed(spansWith(given, marks.uncompared).map(compare));
  return job;
}
