import { join } from 'node:path';
import {
  bookSchema,
  type DayRange,
  daySchema,
  type LogPage,
  localDay,
  logPageSchema,
} from '../../../contract/backups/logbook.ts';
import type { HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { limits } from '../../../contract/limits.ts';
import { MiB } from '../../../util/units.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

/* This host's system disk has its own book of the logbook, and copies of the books of other hosts. */

/** An answer ends with the page that exceeds this size, well below the limit of a message. */
const answerBytes = 4 * MiB;

const rootOf = (host: Host): string => join(host.paths.state, 'logbook');
const folderOf = (host: Host, book: string): string => join(rootOf(host), bookSchema.parse(book));
const fileOf = (host: Host, book: string, day: string): string =>
  join(folderOf(host, book), `${daySchema.parse(day)}.json`);

/** A machine that replaces this one under the same name begins a new book, so it overwrites no page. */
export async function ownBook(host: Host): Promise<string> {
  const { machineId } = await host.machine.identity();
  return `${await nodeNameOf(host)}.${machineId.replaceAll(/\W/g, '').slice(0, 12)}`;
}

/** The days of which this host has a page of that book, oldest first. */
export async function daysOf(host: Host, book: string): Promise<string[]> {
  const names = (await namesIn(folderOf(host, book))).map((name) => name.replace(/\.json$/, ''));
  return names.filter((name) => daySchema.safeParse(name).success).sort();
}

/** Undefined if there is none, or if it is damaged. */
export const readPage = (host: Host, book: string, day: string): Promise<LogPage | undefined> =>
  readJsonIfExists(fileOf(host, book, day), logPageSchema);

/** Old pages go by their number and not by their age, so that a wrong clock deletes no book. */
export async function writePage(host: Host, page: LogPage): Promise<void> {
  const { book, day } = page;
  await mkdir(folderOf(host, book), { recursive: true, mode: 0o700 });
  await writeStored(fileOf(host, book, day), logPageSchema, page);
  for (const old of (await daysOf(host, book)).slice(0, -limits.logbookDays.value))
    await rm(fileOf(host, book, old), { force: true });
}

/** Answers a console. `after` is the `next` of the previous answer. */
export async function readPages(
  host: Host,
  { from, to, after = '' }: DayRange & { after?: string | undefined },
): Promise<HostCallResult<'logbook.read'>> {
  const books = (await namesIn(rootOf(host))).filter((name) => bookSchema.safeParse(name).success);
  const places: { book: string; day: string; key: string }[] = [];
  for (const book of books)
    for (const day of await daysOf(host, book)) places.push({ book, day, key: `${day} ${book}` });
  places.sort((one, other) => (one.key < other.key ? -1 : 1));
  const answer = { pages: [] as LogPage[], first: places[0]?.day, today: localDay(host.clock.now()) };
  let bytes = 0;
  for (const { book, day, key } of places) {
    if (day < from || day > to || key <= after) continue;
    const page = await readPage(host, book, day);
    if (page === undefined) continue;
    answer.pages.push(page);
    bytes += JSON.stringify(page).length;
    if (bytes > answerBytes) return { ...answer, next: key };
  }
  return answer;
}
