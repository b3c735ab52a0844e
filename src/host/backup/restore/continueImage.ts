import { lstat } from 'node:fs/promises';
import {
  blockBytes,
  differentBlocks,
  hashBytes,
  hashesOf,
  type Range,
  split,
  wantedBlocks,
} from '../images/blocks.ts';
import type { DiskImage, Image } from '../images/image.ts';
import { createWriter, type Images } from '../images/images.ts';
import { type Job, type JobTarget, jobBlocks, marks } from '../images/jobs/job.ts';
import { plainTarget } from '../images/writers/imageWriter.ts';
import { progressOf, type Select, type Source } from '../targets/repository/images/readChecked.ts';
import { hashKindOf, type ManifestDisk } from '../targets/repository/points/manifest.ts';
import { isDamage } from '../targets/repository/trouble.ts';
import { readForRestore } from './gaps.ts';

/** QEMU keeps the tables of an image in memory until a flush. What came since then is downloaded again after a power cut. */
const flushMs = 10_000;

/** True if a restore can go on in this image. Its data is still to be compared. */
export async function canContinue(images: Images, file: DiskImage, size: number): Promise<boolean> {
  try {
    if (!((await images.isSound?.(file)) ?? file.format === 'raw')) return false;
    const image = await images.open(file, 'r');
    await image.close();
    // Other formats have whole sectors.
    return image.size === (file.format === 'raw' ? size : Math.ceil(size / 512) * 512);
  } catch (error) {
    if (isDamage(error)) return false;
    throw error;
  }
}

/**
 * Copies a disk to an image that is usable at every moment, so that the next restore can go on from it. `isBegun`: the
 * image exists, and only the blocks that differ from the restore point are read.
 */
export async function copyResumably(
  source: Source,
  disk: ManifestDisk,
  { to, isBegun }: { to: DiskImage; isBegun: boolean },
  onCopied: (bytes: number) => void,
): Promise<void> {
  const { images } = source;
  const copy = async (target: JobTarget, select?: Select): Promise<void> => {
    const write = async (job: Job): Promise<void> => {
      // Another restore takes the file over by renaming it. This one must not write to what becomes the disk of a VM.
      await lstat(to.path);
      await target.write(job);
    };
    await readForRestore(
      source,
      disk,
      { write },
      { onRead: progressOf(onCopied), ...(select && { select }) },
    );
  };
  if (to.format === 'raw' && !isBegun) {
    const writer = await createWriter(images, to, disk.size);
    try {
      await copy({ write: (job) => writer.put(job) });
      return await writer.flush();
    } finally {
      await writer.close();
    }
  }
  // Minime's own writer of qcow2 adds the tables only at the end, so QEMU writes this image.
  if (!isBegun) await images.create(to, disk.size);
  const image = await images.open(to, 'r+');
  try {
    let flushedAt = performance.now();
    const write = async (job: Job): Promise<void> => {
      await plainTarget((offset, data) => image.write(offset, data)).write(job);
      if (isBegun) await clearStale(image, job);
      if (performance.now() - flushedAt < flushMs) return;
      flushedAt = performance.now();
      await image.flush();
    };
    const holes =
      isBegun && to.format === 'raw' ? await images.allocation?.({ ...to, format: 'raw' }) : undefined;
    const extents = holes?.extents.bind(holes) ?? image.allocation;
    try {
      await copy(
        { write },
        isBegun ? differing(source, disk, { read: image.read.bind(image), extents }) : undefined,
      );
    } finally {
      await holes?.close();
    }
    await image.flush();
  } finally {
    await image.close();
  }
}

/** A job marks only what is not zeros. Where it has zeros, the image may still hold something else. */
async function clearStale(image: Image, { blocks, data, marks: marked }: Job): Promise<void> {
  for (const [index, block] of blocks.entries()) {
    if (((marked[index] ?? 0) & marks.pieces) === marks.pieces) continue;
    const wanted = data.subarray(index * blockBytes, (index + 1) * blockBytes);
    if (!(await image.read(block * blockBytes, wanted.length)).equals(wanted))
      await image.write(block * blockBytes, wanted);
  }
}

/** Selects the blocks whose hashes are not those of the image. */
function differing(
  { signal }: Source,
  disk: ManifestDisk,
  { read, extents }: { read: Image['read']; extents: Image['allocation'] },
): Select {
  const buffer = Buffer.allocUnsafe(jobBlocks * blockBytes);
  return async (first, expected) => {
    const count = expected.length / hashBytes;
    const lengthOf = ({ start, end }: Range): number =>
      Math.min((end - start) * blockBytes, disk.size - (first + start) * blockBytes);
    const all = { start: 0, end: count };
    const used =
      extents === undefined ? [all] : await wantedBlocks({ extents }, first * blockBytes, lengthOf(all));
    const there = Buffer.alloc(expected.length);
    for (const range of split(used, jobBlocks)) {
      signal.throwIfAborted();
      const data = await read((first + range.start) * blockBytes, lengthOf(range), buffer);
      hashesOf(data, hashKindOf(disk)).copy(there, range.start * hashBytes);
    }
    return differentBlocks(expected, there);
  };
}
