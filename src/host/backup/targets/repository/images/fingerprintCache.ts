import { randomBytes } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { MiB } from '../../../../../util/units.ts';
import { mkdir, open, rm, stat } from '../../../../util/files.ts';
import { namesIn } from '../../../../util/filesIfThere.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { isZero } from '../../../images/blocks.ts';
import { entryBytes, seedBytes } from '../../../images/jobs/fingerprints.ts';
import { addSpan, type Job, type Known, marks, recordsOf, type Span } from '../../../images/jobs/job.ts';
import { threads } from '../../../images/jobs/threads.ts';
import { readAll, writeAll } from '../../../images/rawImage.ts';

/** `home`: the folder of a VM. */
const folderBeside = (home: string): string => join(dirname(home), '.fingerprints');
const placeOf = (block: number): number => seedBytes + block * entryBytes;

/**
 * The file with the `Fingerprints` of one disk of a VM: a seed, then an entry for each block. Entries prove themselves, so
 * it is never flushed, and none of its errors ends a backup.
 */
export class FingerprintCache {
  readonly #file: FileHandle;
  readonly #seed: Buffer;
  #writes: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  private constructor(file: FileHandle, seed: Buffer) {
    this.#file = file;
    this.#seed = seed;
  }

  /** Undefined if there can be no cache. */
  static async open(home: string, target: string): Promise<FingerprintCache | undefined> {
    const folder = folderBeside(home);
    const path = join(folder, `${basename(home)}_${target}`);
    await mkdir(folder, { mode: 0o700 }).catch(() => undefined);
    // It may be a link.
    if ((await stat(folder).catch(() => undefined))?.isDirectory() !== true) return undefined;
    return await FingerprintCache.#existing(path)
      .catch(async () => ((await create(path)) ? await FingerprintCache.#existing(path) : undefined))
      .catch(() => undefined);
  }

  static async #existing(path: string): Promise<FingerprintCache> {
    const file = await openRegular(path, 'r+');
    try {
      const [seed, { nlink }] = await Promise.all([readAll(file, 0, Buffer.alloc(seedBytes)), file.stat()]);
      // Under another name, it might be any file.
      if (nlink > 1 || isZero(seed)) throw new Error(`${path} is no cache`);
      return new FingerprintCache(file, seed);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async read(blocks: readonly number[]): Promise<Known['cache']> {
    const read = (first: number, count: number): Promise<Buffer> => {
      const part = Buffer.alloc(count * entryBytes);
      return readAll(this.#file, placeOf(first), part).catch(() => part);
    };
    return { seed: this.#seed, entries: await recordsOf(blocks, { bytes: entryBytes, gap: 128 }, read) };
  }

  async write(job: Job): Promise<void> {
    if (this.#isClosed) return;
    const spans: Span[] = [];
    job.blocks.forEach((block, index) => {
      if (((job.marks[index] ?? 0) & marks.learned) !== 0)
        addSpan(spans, index * entryBytes, entryBytes, placeOf(block));
    });
    const writing = threads.write(this.#file, job.entries, spans).catch(() => undefined);
    this.#writes = this.#writes.then(() => writing);
    await writing;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writes;
    await this.#file.close().catch(() => undefined);
  }
}

/** Resolves with false if files have no holes there: the cache of a large, empty disk would take gigabytes. */
async function create(path: string): Promise<boolean> {
  await rm(path, { force: true });
  await (await open(path, 'wx', 0o600)).close();
  const file = await openRegular(path, 'r+');
  try {
    await file.truncate(MiB);
    const hasHoles = 512 * (await file.stat()).blocks < MiB;
    await file.truncate(0);
    if (hasHoles) await writeAll(file, 0, randomBytes(seedBytes));
    return hasHoles;
  } finally {
    await file.close();
  }
}

/** Removes the caches of a VM, except those of these disks, and all of VMs whose folder is gone. Never rejects. */
export async function removeCaches(home: string, kept: readonly string[]): Promise<void> {
  try {
    const folder = folderBeside(home);
    const names = await namesIn(folder);
    const vms = new Set(await namesIn(dirname(home)));
    for (const name of names) {
      const [vm = '', target = ''] = name.split('_');
      if (vm === basename(home) ? !kept.includes(target) : !vms.has(vm))
        await rm(join(folder, name), { force: true });
    }
  } catch {
    // The next backup tries again.
  }
}
