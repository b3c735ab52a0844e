import type { LogPage } from '../../../contract/backups/logbook.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { coalesce } from '../../../util/queue.ts';
import { minuteMs } from '../../../util/units.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { daysOf, ownBook, readPage, writePage } from './pages.ts';

/* A book has one writer, which sends its pages to two other hosts. The higher revision of a page stays. */

const holders = 2;
const sendMs = 30_000;
const retryMs = 10 * minuteMs;
/** The previous agent may have ended before it had sent its changes to the last days. */
const doubtfulDays = 8;

/** Stores a page that `writer` has sent. Resolves with the days of that book which this host has. */
export async function keepPage(
  host: Host,
  writer: string,
  { book, page }: { book: string; page?: LogPage | undefined },
): Promise<{ days: string[] }> {
  if (!book.startsWith(`${writer}.`) || (page !== undefined && page.book !== book))
    throw new MinimeError({ kind: 'not-permitted', message: `${writer} may send only its own logbook.` });
  if (page !== undefined && page.revision > ((await readPage(host, book, page.day))?.revision ?? 0))
    await writePage(host, page);
  return { days: await daysOf(host, book) };
}

/** Keeps the copies of this host's book up to date on the hosts whose names follow its own. */
export class BookSender {
  readonly #host: Host;
  /** The days that each holder still needs. A holder is absent until this agent has asked it. */
  readonly #unsent = new Map<string, Set<string>>();
  /** When a holder that has failed is tried again, by `clock.elapsed`. */
  readonly #retryAt = new Map<string, number>();

  constructor(host: Host) {
    this.#host = host;
  }

  changed(day: string): void {
    for (const days of this.#unsent.values()) days.add(day);
  }

  /** Never rejects. It calls no host that has every page. */
  readonly send = coalesce(async () => {
    const { clock, log } = this.#host;
    for (const other of await this.#holders().catch(() => [])) {
      if (this.#unsent.get(other)?.size === 0 || clock.elapsed() < (this.#retryAt.get(other) ?? 0)) continue;
      await this.#sendTo(other).catch((error: unknown) => {
        this.#retryAt.set(other, clock.elapsed() + retryMs);
        log.info({ error, other }, 'cannot send the logbook to a host; retrying later');
      });
    }
  });

  async #holders(): Promise<string[]> {
    const self = await nodeNameOf(this.#host);
    const names = [...((await clusterHosts(this.#host))?.hosts ?? [])].sort();
    return [...names.filter((name) => name > self), ...names.filter((name) => name < self)].slice(0, holders);
  }

  async #sendTo(other: string): Promise<void> {
    const host = this.#host;
    const book = await ownBook(host);
    const own = await daysOf(host, book);
    const unsent = this.#unsent.get(other) ?? new Set(own.slice(-doubtfulDays));
    this.#unsent.set(other, unsent);
    if (own.length === 0) return;
    const keep = (page?: LogPage): Promise<{ days: string[] }> =>
      host.peers.call(other, 'logbook.keep', { book, page }, { timeoutMs: sendMs });
    // A holder that is new, or was installed anew, lacks the older pages too.
    const held = new Set((await keep()).days);
    for (const day of own) if (!held.has(day)) unsent.add(day);
    for (const day of [...unsent].sort().reverse()) {
      // A change during the call enters the day again.
      unsent.delete(day);
      try {
        await keep(await readPage(host, book, day));
      } catch (error) {
        unsent.add(day);
        throw error;
      }
    }
  }
}
