import { randomUUID } from 'node:crypto';
import { link, lstat, mkdir, readdir, readFile, rmdir, statfs, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { localFiles } from '../../../../../files/localFiles.ts';
import { stepsOn } from '../../../../../files/replaceFile.ts';
import { dayMs } from '../../../../../util/units.ts';
import { sealsFolder } from '../../../../../vault/names.ts';
import {
  type Content,
  type Listed,
  type ObjectStore,
  type ObjectVersion,
  type PutOptions,
} from '../../../../../vault/objectStore.ts';
import { type Clock } from '../../../../ports/clock.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { openRegular } from '../../../../util/unfollowing.ts';
import { readAll } from '../../../images/rawImage.ts';
import { explainError, isDamage, withExplainedErrors } from '../../repository/trouble.ts';

const marker = 'vault.json';
/** Nothing hidden, so no key names the date of a lock. */
const keyPattern = /^(README(-2)?\.txt|(seals|data|drafts|probes)(\/\w[\w.-]{0,120}){1,3})$/;
/** A little more than the settings allow. */
const longestLockMs = 2600 * dayMs;

const ifAbsent =
  <T>(value: T) =>
  (error: unknown): T => {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return value;
    throw error;
  };

/**
 * A vault in a folder. It has no versions. With `hasLocks`, this program refuses to overwrite and to delete early, which
 * protects only against those who have no other way to the folder.
 */
export class FolderStore implements ObjectStore {
  readonly disk: string | undefined;
  readonly #folder: string;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #hasLocks: boolean;

  constructor(
    folder: string,
    clock: Pick<Clock, 'now'>,
    { hasLocks = false, disk }: { hasLocks?: boolean; disk?: string } = {},
  ) {
    this.disk = disk;
    this.#folder = folder;
    this.#clock = clock;
    this.#hasLocks = hasLocks;
  }

  /** Rejects unless the folder is empty, absent, or a vault. */
  async make(): Promise<void> {
    await withExplainedErrors(this.#folder, async () => {
      await mkdir(this.#folder, { recursive: true, mode: 0o700 });
      const names = (await readdir(this.#folder)).filter((name) => !/^([.@#]|lost\+found$)/.test(name));
      if (names.includes(marker)) return;
      if (names.length > 0)
        throw new MinimeError({
          kind: 'conflict',
          message: `${this.#folder} is neither empty nor a vault.`,
          remedy: 'Choose a new folder.',
        });
      await writeAtomically(join(this.#folder, marker), '{"format":1}\n');
    });
  }

  now(): Promise<number> {
    return this.#there(async () => this.#clock.now());
  }

  free(): Promise<number> {
    return this.#there(() => statfs(this.#folder).then(({ bavail, bsize }) => bavail * bsize));
  }

  async put(key: string, content: Content, { lockUntil, pace }: PutOptions = {}): Promise<ObjectVersion> {
    const [path, object] = [this.#pathOf(key), { key, version: 'null' }];
    if (lockUntil !== undefined && !this.#mayLock(lockUntil))
      throw new MinimeError({ kind: 'unsupported', message: `${this.#folder} sets no such lock.` });
    return await this.#there(async () => {
      const temporary = await this.#newTemporary();
      try {
        const file = await localFiles.open(temporary, 'wx', 0o600);
        try {
          for await (const chunk of content) {
            await pace?.(chunk.length);
            await file.writeFile(chunk);
          }
          await utimes(temporary, this.#clock.now() / 1000, this.#clock.now() / 1000).catch(() => undefined);
          await file.sync();
        } finally {
          await file.close();
        }
        await mkdir(dirname(path), { recursive: true, mode: 0o700 });
        if (lockUntil !== undefined) await addDate(path, lockUntil);
        // The file systems of many USB disks have no links.
        await (this.#hasLocks ? link(temporary, path).catch(taken) : localFiles.rename(temporary, path));
        const steps = key.split('/');
        for (const depth of steps.keys())
          await stepsOn(localFiles).flushFolder(join(this.#folder, ...steps.slice(0, depth)));
        return object;
      } finally {
        await localFiles.rm(temporary, { force: true });
      }
    });
  }

  async get({ key }: ObjectVersion, start: number, end: number): Promise<Buffer> {
    try {
      const file = await openRegular(this.#pathOf(key), 'r');
      try {
        if ((await file.stat()).size >= end) return await readAll(file, start, Buffer.alloc(end - start));
      } finally {
        await file.close();
      }
    } catch (error) {
      // A disk that was pulled out is not damaged.
      await this.now();
      if (!isDamage(error))
        throw error instanceof MinimeError
          ? error
          : new MinimeError({ ...toErrorInfo(explainError(error, this.#folder)), kind: 'unreachable' });
    }
    throw new MinimeError({
      kind: 'storage',
      message: `${key} is missing, unreadable, or shorter than it was written`,
    });
  }

  async *list(prefix: string): AsyncGenerator<Listed, void> {
    yield* this.#below('', prefix);
    // It must not seem empty because it is not mounted.
    await this.now();
  }

  async lockedUntil({ key }: ObjectVersion): Promise<number> {
    const dates = await readFile(datesOfLock(this.#pathOf(key)), 'latin1').catch(ifAbsent(''));
    return dates.split('\n').reduce((latest, line) => Math.max(latest, Number(line) || 0), 0);
  }

  async setLock(object: ObjectVersion, until: number): Promise<boolean> {
    await this.get(object, 0, 0);
    const before = await this.lockedUntil(object);
    if (!this.#mayLock(until) || until < before) return false;
    if (until > before) await this.#there(() => addDate(this.#pathOf(object.key), until));
    return true;
  }

  async remove(object: ObjectVersion): Promise<boolean> {
    if ((await this.lockedUntil(object)) > this.#clock.now()) return false;
    const path = this.#pathOf(object.key);
    for (const file of [path, datesOfLock(path)])
      await this.#there(() => localFiles.rm(file, { force: true }));
    if (object.key.split('/').length === 4) await rmdir(dirname(path)).catch(() => undefined);
    return true;
  }

  #mayLock(until: number): boolean {
    return this.#hasLocks && until <= this.#clock.now() + longestLockMs;
  }

  async *#below(folder: string, prefix: string): AsyncGenerator<Listed, void> {
    const names = await this.#there(() => readdir(join(this.#folder, folder)).catch(ifAbsent([])));
    for (const key of names
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => folder + name)) {
      if (!key.startsWith(prefix) && !prefix.startsWith(`${key}/`)) continue;
      const found = await lstat(join(this.#folder, key)).catch(ifAbsent(undefined));
      if (found?.isDirectory() === true && keyPattern.test(`${key}/any`))
        yield* this.#below(`${key}/`, prefix);
      else if (found?.isFile() === true && key.startsWith(prefix) && keyPattern.test(key))
        yield {
          key,
          version: 'null',
          isMarker: false,
          bytes: found.size,
          etag: String(found.mtimeMs),
          at: Math.round(found.mtimeMs),
        };
    }
  }

  /** Also removes what crashes have left. */
  async #newTemporary(): Promise<string> {
    const [folder, now] = [join(this.#folder, '.new'), Math.round(this.#clock.now())];
    await mkdir(folder, { recursive: true, mode: 0o700 });
    for (const name of await readdir(folder))
      if (Number.parseInt(name, 10) < now - dayMs) await localFiles.rm(join(folder, name), { force: true });
    return join(folder, `${now}-${randomUUID()}`);
  }

  #pathOf(key: string): string {
    if (keyPattern.test(key)) return join(this.#folder, key);
    throw new MinimeError({ kind: 'not-permitted', message: 'A vault has no object of such a name.' });
  }

  async #there<T>(work: () => Promise<T>): Promise<T> {
    // A download of a bucket has only the second.
    await lstat(join(this.#folder, marker))
      .catch(() => lstat(join(this.#folder, sealsFolder)))
      .catch(({ code }: NodeJS.ErrnoException) => {
        throw new MinimeError({
          kind: 'unreachable',
          message: `There is no vault in ${this.#folder}.`,
          cause: `${marker}: ${code}`,
          remedy:
            code === 'EACCES'
              ? 'Run this as the user who owns that folder.'
              : 'Check that its disk is plugged in and mounted.',
        });
      });
    return await withExplainedErrors(this.#folder, work);
  }
}

const datesOfLock = (path: string): string => join(dirname(path), `.${basename(path)}.until`);

/** Dates are only appended, and the latest counts. So neither a race nor a power cut shortens a lock. */
async function addDate(path: string, until: number): Promise<void> {
  const file = await localFiles.open(datesOfLock(path), 'a', 0o600);
  try {
    await file.writeFile(`\n${until}`);
    await file.sync();
  } finally {
    await file.close();
  }
}

function taken(error: unknown): never {
  throw (error as NodeJS.ErrnoException).code === 'EEXIST'
    ? new MinimeError({ kind: 'conflict', message: 'A vault overwrites nothing.' })
    : error;
}
