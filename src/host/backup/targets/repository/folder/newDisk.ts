import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { rm } from '../../../../util/files.ts';
import { blockCount, hashBytes } from '../../../images/blocks.ts';
import type { ImageFile } from '../../../images/image.ts';
import { type Images, openWriter } from '../../../images/images.ts';
import type { JobTarget } from '../../../images/jobs/job.ts';
import type { MadeImage } from '../../../images/makeImage.ts';
import { type ImageWriter, putDifferent } from '../../../images/writers/imageWriter.ts';
import { DiskWriter } from '../images/diskWriter.ts';
import { FingerprintCache } from '../images/fingerprintCache.ts';
import { HashFile } from '../images/hashFile.ts';
import { type Reading, readChecked, withAllocated } from '../images/readChecked.ts';
import type { WrittenDisk } from '../points/manifest.ts';
import type { StoredDisk } from '../repository.ts';

/**
 * Each changed piece splits an extent of a clone, and nothing joins them again. A clone is slow if it takes this long, and
 * a good part of what the backup needs for its blocks. One or two may only have met a busy disk.
 */
const slow = { ms: 300, msPerBlock: 0.1, inRow: 3 };

export interface NewPlace {
  images: Images;
  /** Of the new point. */
  folder: string;
  clones: boolean;
}

export interface Wanted {
  target: string;
  size: number;
  /** What it begins with. */
  base?: StoredDisk | undefined;
  /** Given if the image must not build on others. Reads the base. */
  standsAlone?: Reading | undefined;
}

/** The files of one disk in a point that is being made. */
export interface NewDisk extends Wanted {
  sink: DiskWriter;
  file: ImageFile;
  finish(): Promise<WrittenDisk>;
  discard(): Promise<void>;
}

/** If it rejects, none of its files remains. */
export async function beginDisk(place: NewPlace, wanted: Wanted): Promise<NewDisk> {
  const { images, folder, clones } = place;
  const { target, size, base, standsAlone } = wanted;
  const { file, begunAs } = await makeFile(place, wanted);
  const hashesPath = join(folder, `${target}.hashes`);
  const open: { close(): Promise<void> }[] = [];
  const discard = async (): Promise<void> => {
    await Promise.allSettled(open.map((each) => each.close()));
    for (const path of [file.path, hashesPath]) await rm(path, { force: true });
  };
  try {
    const image = await openWriter(images, file, { size, of: 'point' });
    open.push(image);
    let caughtUp = 0;
    if (base !== undefined && standsAlone !== undefined && begunAs !== base.image) {
      if (begunAs === undefined) await readChecked(standsAlone, base, empty(image));
      else caughtUp = await catchUp(standsAlone, base, { images, file, image });
    }
    const hashes = await HashFile.create(hashesPath, blockCount(size), base, clones);
    const cache = images.fill && (await FingerprintCache.open(dirname(folder), target));
    const sink = new DiskWriter(image, hashes, cache);
    open.splice(0, 1, sink);
    const finish = async (): Promise<WrittenDisk> => {
      const sums = await sink.finish();
      await sink.close();
      const { path, format, backing } = file;
      const isClone = format === 'raw' && begunAs !== undefined;
      const allocated = isClone ? caughtUp + sink.stored : 512 * (await lstat(path)).blocks;
      return {
        target,
        size,
        image: {
          file: `${target}.${format}`,
          format,
          parent: backing === undefined ? null : (base?.point ?? null),
        },
        hashes: { file: `${target}.hashes`, ...sums },
        stored: sink.stored,
        changed: sink.changed,
        takes: Math.max(allocated, sink.stored) + hashes.written,
        slowClones: slowClonesAfter(base?.slowClones, file, sink.examined),
      };
    };
    return { ...wanted, sink, file, finish, discard };
  } catch (error) {
    await discard();
    throw error;
  }
}

/** `begunAs`: the image whose content it has now. */
async function makeFile(
  { images, folder, clones }: NewPlace,
  { target: name, size, base, standsAlone }: Wanted,
): Promise<{ file: MadeImage; begunAs?: ImageFile | undefined }> {
  const place = { folder, name, size, clones };
  if (standsAlone === undefined) {
    const clonesWell = clones && (base?.slowClones ?? 0) < slow.inRow;
    return { file: await images.make({ ...place, clones: clonesWell }, base?.image), begunAs: base?.image };
  }
  let lowest = base?.image;
  while (lowest?.backing !== undefined) lowest = lowest.backing;
  if (clones && lowest?.format === 'raw') {
    const file = await images.make(place, lowest);
    if (file.backing === undefined) return { file, begunAs: lowest };
    await rm(file.path, { force: true });
  }
  return { file: await images.make(place, undefined) };
}

function slowClonesAfter(
  before: number | undefined,
  { cloneMs, backing }: MadeImage,
  blocks: number,
): number | undefined {
  if (backing !== undefined) return before;
  return (cloneMs ?? 0) > Math.max(slow.ms, blocks * slow.msPerBlock) ? (before ?? 0) + 1 : undefined;
}

const empty = (image: ImageWriter): JobTarget => ({
  known: async (blocks) => ({ hashes: Buffer.alloc(blocks.length * hashBytes) }),
  write: (job) => image.put(job),
});

/** Turns the clone of an older image into `disk`, so that the two still share what is the same. Resolves with the bytes written. */
async function catchUp(
  from: Reading,
  disk: StoredDisk,
  { images, file, image }: { images: Images; file: ImageFile; image: ImageWriter },
): Promise<number> {
  let written = 0;
  const to: JobTarget = {
    // No block has this hash, so each is compared with the clone itself.
    known: async (blocks) => ({ hashes: Buffer.alloc(blocks.length * hashBytes, 0xff) }),
    write: async (job) => {
      const bytes = await putDifferent(image, job);
      written += bytes;
    },
  };
  await withAllocated(images, { image: file, size: disk.size }, (select) =>
    readChecked(from, disk, to, { select }),
  );
  return written;
}
