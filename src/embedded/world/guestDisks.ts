import { writeSync } from 'node:fs';
import { constants, type FileHandle, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { localFiles } from '../../files/localFiles.ts';
import type { WorldClock } from '../time/worldClock.ts';
import { noteWrite } from './bitmaps.ts';
import { type Guest, type Instance, isSuspended } from './boot.ts';
import type { Guests } from './guests.ts';

export interface GuestDisksOptions {
  clock: WorldClock;
  guests: Guests;
  /** Returns the real path of a file of a host. */
  at: (path: string, host?: string) => string;
  onFailure: (guest: Guest, error: unknown) => void;
}

/**
 * Sparse if the file system creates sparse files by default: then it takes almost no space on the machine's
 * disk.
 */
export const diskBytes = (process.platform === 'win32' ? 1 : 64) * 1024 ** 2;
export const noteBytes = 200;
/**
 * Besides its note, a guest writes a piece of data at changing places, so that its backups have something to
 * copy.
 */
const pieceBytes = 4096;
export const places = 64;
const blockBytes = 64 * 1024;
export const everyMs = 2_000;
/**
 * Guests that write at the same time. With very many guests each writes less often, to spare the machine's
 * disk.
 */
const mostAtOnce = 100;

/** What a guest has written to its disk. */
export interface GuestNote {
  count: number;
  host: string;
  at: number;
}

/**
 * The disks of all guests, as files. Each running guest increments a counter on its disk, and continues from
 * there wherever it runs next.
 */
export class GuestDisks {
  readonly #options: GuestDisksOptions;
  /** The counters in the guests' memory, lost when a guest goes off. */
  readonly #counts = new WeakMap<Instance, number>();
  #timer: { cancel(): void } | undefined;
  #writing: Promise<void> = Promise.resolve();
  #next = 0;

  constructor(options: GuestDisksOptions) {
    this.#options = options;
  }

  start(): void {
    const { clock, guests } = this.#options;
    const turn = (): void => {
      const all = guests.all();
      const due = Array.from(
        { length: Math.min(all.length, mostAtOnce) },
        () => all[this.#next++ % all.length],
      );
      this.#writing = this.#writing.then(() => this.#write(due.filter((guest) => guest !== undefined)));
      this.#timer = clock.after(everyMs, turn);
    };
    this.#timer = clock.after(everyMs, turn);
  }

  /** Resolves when all writes have finished. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    await this.#writing;
  }

  async #write(guests: readonly Guest[]): Promise<void> {
    for (const guest of guests) {
      if (guest.holder?.state !== 'running' || isSuspended(guest.holder)) continue;
      try {
        await this.#count(guest, guest.holder);
      } catch (error) {
        this.#options.onFailure(guest, error);
      }
    }
  }

  async #count(guest: Guest, running: Instance): Promise<void> {
    await withFile(this.#options.at(guest.disk, guest.localTo), 'r+', async (file) => {
      const count = (this.#counts.get(running) ?? (await readNote(file))?.count ?? 0) + 1;
      this.#counts.set(running, count);
      const note: GuestNote = { count, host: running.boot.host, at: this.#options.clock.now() };
      for (const { offset, data } of writesOf(guest.name, note, (await file.stat()).size)) {
        if (guest.holder !== running) return;
        // At once, so that no snapshot comes between a write and its tracking.
        writeSync(file.fd, data, 0, data.length, offset);
        noteWrite(guest, Math.floor(offset / blockBytes));
      }
    });
  }
}

/** Creates the disks that are missing. */
export async function createDisks(
  { guests, at }: Pick<GuestDisksOptions, 'guests' | 'at'>,
  size = diskBytes,
): Promise<void> {
  for (const guest of guests.all()) {
    if (guests.deleted.has(guest.disk)) continue;
    const path = at(guest.disk, guest.localTo);
    await mkdir(dirname(path), { recursive: true });
    // Windows truncates no file that is open for appending.
    await withFile(path, constants.O_RDWR | constants.O_CREAT, async (file) => {
      if ((await file.stat()).size < size) await file.truncate(size);
    });
  }
}

/** What the guest `name` writes for one count. On a small disk, it leaves out the pieces beyond the end. */
export const writesOf = (
  name: string,
  note: GuestNote,
  size = diskBytes,
): { offset: number; data: Buffer }[] =>
  [
    { offset: 0, data: Buffer.from(`${JSON.stringify(note)}\n`) },
    {
      offset: ((note.count % places) / places) * diskBytes + noteBytes,
      data: Buffer.alloc(pieceBytes, `${name} ${note.count} `),
    },
  ].filter(({ offset, data }) => offset + data.length <= size);

/** Data written by a guest, as the file it would be if the disk had a file system. */
export interface WrittenFile {
  folders: string[];
  name: string;
  data: Buffer;
  at?: number;
}

/** Everything that a guest has written to a disk. `read`: reads from the disk or a copy of it. */
export async function writtenOn(
  read: (offset: number, length: number) => Promise<Buffer>,
): Promise<WrittenFile[]> {
  const note = noteIn(await read(0, noteBytes));
  if (note === undefined) return [];
  const data = Buffer.from(`${JSON.stringify(note)}\n`);
  const files: WrittenFile[] = [{ folders: [], name: 'count.json', data, at: note.at }];
  for (let place = 0; place < places; place++) {
    const piece = await read((place / places) * diskBytes + noteBytes, pieceBytes);
    const name = `piece-${String(place).padStart(2, '0')}.txt`;
    if (piece[0] !== 0) files.push({ folders: ['data'], name, data: piece });
  }
  return files;
}

export async function readNote(file: FileHandle): Promise<GuestNote | undefined> {
  const bytes = Buffer.alloc(noteBytes);
  await file.read(bytes, 0, noteBytes, 0);
  return noteIn(bytes);
}

export function noteIn(bytes: Buffer): GuestNote | undefined {
  const text = bytes.toString('utf8');
  const end = text.indexOf('\n');
  return end < 0 || !text.startsWith('{"count":') ? undefined : (JSON.parse(text.slice(0, end)) as GuestNote);
}

export async function withFile<T>(
  path: string,
  flags: string | number,
  work: (file: FileHandle) => Promise<T>,
): Promise<T> {
  const file = await localFiles.open(path, flags, 0o600);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
