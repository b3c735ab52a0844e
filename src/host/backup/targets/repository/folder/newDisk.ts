import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { rm } from '../../../../util/files.ts';
import { blockCount, hashBytes } from '../../../images/blocks.ts';
import type { ImageFile } from '../../../images/image.ts';
import { type Images, openWriter } from '../../../images/images.ts';
import type { JobTarget } from '../../../images/jobs/job.ts';
import type { ImageWriter } from '../../../images/writers/imageWriter.ts';
import { DiskWriter } from '../images/diskWriter.ts';
import { FingerprintCache } from '../images/fingerprintCache.ts';
import { HashFile } from '../images/hashFile.ts';
import { type Reading, readChecked } from '../images/readChecked.ts';
import type { DraftDisk, StoredDisk } from '../repository.ts';
import { takeClone } from './nextImages.ts';

export interface NewPlace {
  images: Images;
  /** Of the new point. */
  folder: string;
  clones: boolean;
  compresses: boolean;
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
  finish: DraftDisk['finish'];
  discard(): Promise<void>;
}

/** If it rejects, none of its files remains. */
export async function beginDisk(place: NewPlace, wanted: Wanted): Promise<NewDisk> {
  const { images, folder, clones, compresses } = place;
  const { target, size, base, standsAlone } = wanted;
  const begunAs = standsAlone === undefined ? base?.image : undefined;
  const ready = begunAs !== undefined && base?.size === size ? await takeClone(base, folder) : undefined;
  const file = ready ?? (await images.make({ folder, name: target, size, clones }, begunAs));
  const hashesPath = join(folder, `${target}.hashes`);
  const open: { close(): Promise<void> }[] = [];
  const discard = async (): Promise<void> => {
    await Promise.allSettled(open.map((each) => each.close()));
    for (const path of [file.path, hashesPath]) await rm(path, { force: true });
  };
  try {
    const image = await openWriter(images, file, { size, of: 'point', compresses });
    open.push(image);
    if (base !== undefined && standsAlone !== undefined) await readChecked(standsAlone, base, empty(image));
    const hashes = await HashFile.create(hashesPath, blockCount(size), base, clones);
    const cache = images.fill && (await FingerprintCache.open(dirname(folder), target));
    const sink = new DiskWriter(image, hashes, cache);
    open.splice(0, 1, sink);
    const finish: NewDisk['finish'] = async (kind) => {
      const sums = await sink.finish(kind);
      await sink.close();
      const { path, format, backing } = file;
      const isClone = format === 'raw' && begunAs !== undefined;
      // ZFS counts blocks only once it has written them. Where files have no holes, a list takes its full length.
      const takes = async (of: string, written: number, isShared: boolean): Promise<number> =>
        isShared ? written : Math.max(written, 512 * (await lstat(of)).blocks);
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
        takes:
          (await takes(path, image.written ?? sink.stored, isClone)) +
          (await takes(hashesPath, hashes.written, clones && base !== undefined)),
      };
    };
    return { ...wanted, sink, file, finish, discard };
  } catch (error) {
    await discard();
    throw error;
  }
}

const empty = (image: ImageWriter): JobTarget => ({
  known: async (blocks) => ({ hashes: Buffer.alloc(blocks.length * hashBytes) }),
  write: (job) => image.put(job),
});
