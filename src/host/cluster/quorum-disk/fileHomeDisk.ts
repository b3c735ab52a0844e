import { join } from 'node:path';
import { oneAtATime } from '../../../util/queue.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { open } from '../../util/files.ts';
import { readBounded, tooBig } from '../../util/readBounded.ts';
import { goodDefinition } from './goodDefinition.ts';
import { readGuests } from './guests.ts';
import type { HomeDefinition, HomeDisk, NewLine } from './homeDisk.ts';
import { emptyJournal, type JournalContent } from './journalEvents.ts';
import { journalLineText, parseJournal, validText } from './journalText.ts';
import { changeMoved, type MovedVm, movedOrNone, withMoved } from './movedVms.ts';
import { makeFolder, withRoom } from './room.ts';
import { type RunRecord, readRunRecord } from './runRecord.ts';
import type { Found, WritableDisk } from './signedFile.ts';
import { DefinitionStore } from './store.ts';
import { readLastSync } from './syncMark.ts';

/** A mounted quorum disk. Only the process that holds the failover lock of this host writes its journal. */
export class FileHomeDisk implements HomeDisk {
  readonly home: string;
  readonly #disk: WritableDisk;
  readonly #store: DefinitionStore<WritableDisk>;
  readonly #folder: string;
  readonly #path: string;
  /** Number of the next line. Undefined until the journal has been read. */
  #next: number | undefined;
  #torn = false;
  readonly #queue = oneAtATime();
  /** Lines that wait for their turn. They are written together, since each write waits for the disk. */
  #waiting: { lines: NewLine[]; written: Promise<void> } | undefined;

  constructor(disk: WritableDisk) {
    this.home = disk.home;
    this.#disk = disk;
    this.#store = new DefinitionStore(disk);
    this.#folder = join(disk.folder, 'failover');
    this.#path = join(this.#folder, 'journal.jsonl');
  }

  async definitions(): Promise<HomeDefinition[]> {
    return (await this.#store.list()).map((stored) => {
      if (stored.state !== 'good') return { uuid: stored.uuid, state: stored.state, cause: stored.cause };
      return goodDefinition(stored.definition, stored.file);
    });
  }

  runRecord(): Promise<Found<RunRecord>> {
    return readRunRecord(this.#disk);
  }

  moved(): Promise<MovedVm[]> {
    return movedOrNone(this.#disk);
  }

  guests(): Promise<ReadonlyMap<string, string>> {
    return readGuests(this.#disk);
  }

  lastSync(): Promise<number | null> {
    return readLastSync(this.#disk.folder);
  }

  journal(): Promise<JournalContent> {
    return this.#inTurn(() => this.#load());
  }

  append(line: NewLine): Promise<void> {
    this.#waiting ??= this.#nextWrite();
    this.#waiting.lines.push(line);
    return this.#waiting.written;
  }

  #nextWrite(): { lines: NewLine[]; written: Promise<void> } {
    const lines: NewLine[] = [];
    const written = this.#inTurn(() => {
      this.#waiting = undefined;
      return this.#append(lines);
    });
    return { lines, written };
  }

  beginJournal(lines: readonly NewLine[]): Promise<void> {
    return this.#inTurn(() => this.#begin(lines));
  }

  async handOver(vm: MovedVm): Promise<void> {
    await changeMoved(this.#disk, (moved) => withMoved(moved, vm));
    try {
      await this.#store.remove(vm.uuid);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** A read during a write would miss the line, and its number would be used again. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    // Later lines must not overtake this work.
    this.#waiting = undefined;
    return this.#queue(work);
  }

  async #load(): Promise<JournalContent> {
    const text = await this.#read();
    if (text === undefined) return { lines: [], rejected: [{ line: 1, cause: tooBig }] };
    const content = text === '' ? emptyJournal : parseJournal(text, this.#disk);
    this.#next = (content.lines.at(-1)?.seq ?? 0) + 1;
    this.#torn = text !== '' && !text.endsWith('\n');
    return content;
  }

  async #append(lines: readonly NewLine[]): Promise<void> {
    if (this.#next === undefined) await this.#load();
    await withRoom(this.#disk.folder, () => {
      const first = this.#next ?? 1;
      // Each attempt gets new numbers: some lines of a failed one may be complete on the disk.
      this.#next = first + lines.length;
      const text = lines.map((line, index) => this.#text(line, first + index)).join('');
      return this.#write(this.#torn ? `\n${text}` : text);
    });
  }

  async #begin(lines: readonly NewLine[]): Promise<void> {
    await makeFolder(this.#folder);
    await this.#keepLast();
    const text = lines.map((line, index) => this.#text(line, index + 1)).join('');
    await withRoom(this.#disk.folder, () =>
      writeAtomically(this.#path, text, { temporary: join(this.#folder, 'journal.new') }),
    );
    this.#next = lines.length + 1;
    this.#torn = false;
  }

  /**
   * Copies the journal, because a rename would leave a moment without one. Leaves out lines that are not
   * valid.
   */
  async #keepLast(): Promise<void> {
    const text = validText((await this.#read()) ?? '', this.#disk);
    if (text === '') return;
    const path = join(this.#folder, 'journal.last.jsonl');
    try {
      await writeAtomically(path, text, { temporary: `${path}.new` });
    } catch (error) {
      // This copy is only for people to read, so we do without it on a full disk.
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }

  async #write(text: string): Promise<void> {
    const file = await open(this.#path, 'a', 0o600);
    try {
      // If this write fails half-way, the next one starts on a new line.
      this.#torn = true;
      await file.writeFile(text);
      await file.datasync();
      this.#torn = false;
    } finally {
      await file.close();
    }
  }

  #text(line: NewLine, seq: number): string {
    const { home, clusterId } = this.#disk;
    return journalLineText({ clusterId, home, seq, ...line }, this.#disk);
  }

  /** Empty if there is no journal, undefined if it is too big. */
  async #read(): Promise<string | undefined> {
    try {
      return (await readBounded(this.#path))?.toString('utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
      throw error;
    }
  }
}
