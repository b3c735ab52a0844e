import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { diskSteps, removeUnfinished } from '../../../../util/atomicFile.ts';
import { rename, rm, stat } from '../../../../util/files.ts';
import { blockCount } from '../../../images/blocks.ts';
import type { ImageFile } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { DiskWriter } from '../images/diskWriter.ts';
import { HashFile } from '../images/hashList.ts';
import type { DiskReader, Draft, DraftDisk, DraftOptions, NoBase, StoredDisk } from '../repository.ts';
import { type Base, basesOf } from './bases.ts';
import { newFolder, removeFolder, removeLeftovers } from './leftovers.ts';
import { makeFolders } from './makeFolders.ts';

interface Place {
  images: Images;
  openDisk: (disk: StoredDisk) => Promise<DiskReader>;
  /** Folder of the repository. */
  repository: string;
  uuid: string;
}

/** A restore point that is being made in a local folder. */
export class FolderDraft implements Draft {
  readonly #images: Images;
  readonly #folder: string;
  readonly #clones: boolean;
  readonly #bases: ReadonlyMap<string, Base | NoBase>;
  readonly #open: DiskWriter[] = [];
  /**
   * Images on top of the last point that no one has asked for yet. They are made while the hypervisor begins the
   * backup: cloning a disk that consists of many pieces takes a while.
   */
  readonly #early = new Map<string, Promise<ImageFile>>();
  /** By target: the files of disks that the point does not get unless they are finished. */
  readonly #unfinished = new Map<string, string[]>();
  /** The folders in it. */
  readonly #folders = new Set<string>();
  /** Images of the last point on which those of this one build. */
  readonly #below = new Set<string>();

  private constructor(
    images: Images,
    { folder, clones }: { folder: string; clones: boolean },
    bases: ReadonlyMap<string, Base | NoBase>,
  ) {
    this.#images = images;
    this.#folder = folder;
    this.#clones = clones;
    this.#bases = bases;
    for (const [target, base] of bases) {
      if ('making' in base && base.making !== undefined) this.#early.set(target, base.making);
      if ('copy' in base && base.copy !== undefined) this.#unfinished.set(target, [base.copy.path]);
    }
  }

  static async begin(
    { images, openDisk, repository, uuid }: Place,
    { last, longestChain, signal }: DraftOptions,
  ): Promise<FolderDraft> {
    const home = join(repository, uuid);
    await removeLeftovers(home);
    const folder = newFolder(home);
    await makeFolders(repository, folder);
    try {
      // The new folder has the time of the server.
      await removeUnfinished(repository, (await stat(folder)).mtimeMs);
      const clones = await images.clones(folder);
      if (clones) await images.prepare(folder);
      const place = { images, folder, clones, longestChain };
      const bases = await basesOf(last, { repository: { openDisk }, signal }, place);
      return new FolderDraft(images, { folder, clones }, bases);
    } catch (error) {
      await rm(folder, { recursive: true, force: true });
      throw error;
    }
  }

  get bases(): Draft['bases'] {
    return new Map(
      [...this.#bases].map(([target, base]) => [target, 'why' in base ? base : { size: base.disk.size }]),
    );
  }

  async disk(target: string, size: number): Promise<DraftDisk> {
    const images = this.#images;
    const found = this.#bases.get(target);
    const known = found === undefined || 'why' in found ? undefined : found;
    const early = this.#early.get(target);
    this.#early.delete(target);
    // An image of another size is made anew: to resize one, qemu-img would open whatever its header names.
    const made = known?.copy ?? (await early);
    const fits = known?.disk.size === size;
    if (made !== undefined && !fits) await rm(made.path, { force: true });
    const base = fits || known?.copy === undefined ? known?.disk : undefined;
    const place = { folder: this.#folder, name: target, size, clones: this.#clones };
    const hashesPath = join(this.#folder, `${target}.hashes`);
    const file = (fits ? made : undefined) ?? (await images.make(place, base?.image));
    this.#unfinished.set(target, [file.path, hashesPath]);
    const hashes = await HashFile.create(hashesPath, blockCount(size), base, this.#clones);
    const image = await images.open(file, 'r+').catch(async (error: unknown) => {
      await hashes.close();
      throw error;
    });
    const sink = new DiskWriter(image, hashes, base === undefined);
    this.#open.push(sink);
    return {
      sink,
      finish: async () => {
        const sums = await sink.finish();
        await sink.close();
        this.#unfinished.delete(target);
        const { path, format, backing } = file;
        if (backing !== undefined) this.#below.add(backing.path);
        const isClone = format === 'raw' && base !== undefined && known?.copy === undefined;
        const allocated = isClone ? sink.stored : 512 * (await unlessOvertaken(lstat(path))).blocks;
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
        };
      },
    };
  }

  /** Names have a resolution of one second. If the name is taken, the next second is used. */
  async freeName(at: number): Promise<string> {
    for (let time = at; ; time += 1000) {
      const name = nameAt(time);
      try {
        await stat(join(dirname(this.#folder), name));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return name;
        throw error;
      }
    }
  }

  async add(path: string, bytes: Buffer): Promise<void> {
    // Whoever could write an image or change a checked one could make QEMU read any file.
    if (/^[^/]*\.(raw|qcow2|hashes)$/.test(path))
      throw new MinimeError({
        kind: 'not-permitted',
        message: `${path} is no small file of a restore point.`,
      });
    const full = join(this.#folder, path);
    for (let parent = dirname(full); parent !== this.#folder; parent = dirname(parent))
      this.#folders.add(parent);
    const write = async (): Promise<void> => {
      await makeFolders(this.#folder, dirname(full));
      await diskSteps.writeAndFlush(full, bytes);
    };
    await unlessOvertaken(write());
  }

  async publish(name: string): Promise<void> {
    const home = dirname(this.#folder);
    // The VM does not have these disks any more, or they could not be read.
    for (const disk of this.#open) await disk.close().catch(() => undefined);
    for (const path of [...this.#unfinished.values()].flat()) await rm(path, { force: true });
    for (const making of this.#early.values()) await rm((await making).path, { force: true });
    const folders = [...this.#folders, this.#folder];
    await unlessOvertaken(Promise.all(folders.map((folder) => diskSteps.flushFolder(folder))));
    // QEMU has them open, so it does not notice that an admin deletes the last point.
    for (const path of this.#below) await stat(path).catch(baseGone);
    await unlessOvertaken(rename(this.#folder, join(home, name)));
    await diskSteps.flushFolder(home);
  }

  async abandon(): Promise<void> {
    for (const disk of this.#open) await disk.close().catch(() => undefined);
    await Promise.allSettled(this.#early.values());
    // A host may have lost its connection while it published the point, which must be whole or not there.
    await removeFolder(this.#folder);
  }
}

export const nameAt = (time: number): string =>
  new Date(time)
    .toISOString()
    .replace(/\.\d+Z$/, 'Z')
    .replaceAll(':', '-');

/** Another run removes this draft if its host gives no sign of life for minutes (`inTurn`). */
async function unlessOvertaken<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ENOENT' ? overtaken() : error;
  }
}

function baseGone(error: NodeJS.ErrnoException): never {
  if (error.code !== 'ENOENT') throw error;
  throw new MinimeError({
    kind: 'conflict',
    message:
      'The last restore point was deleted during this backup, which builds on it. There is no new restore point.',
    remedy: 'Back up the VM again.',
  });
}

const overtaken = (): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: 'Another host has started to back up this VM. This backup has made no restore point.',
    cause: 'This one could not reach the repository for minutes.',
    remedy: 'Check the connection to the repository. A backup that is due is tried again.',
  });
