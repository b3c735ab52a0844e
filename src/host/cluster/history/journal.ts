import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import {
  type ClusterEvent,
  clusterEventSchema,
  keptEvents,
  maxEvents,
  mergeEvents,
  truncated,
} from '../../../contract/cluster/events.ts';
import type { NewerError } from '../../../contract/stored/stored.ts';
import { withUnknownFields } from '../../../contract/stored/unknownFields.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir } from '../../util/files.ts';
import { isMissing, readIfExists } from '../../util/filesIfThere.ts';
import { parseJson } from '../../util/json.ts';
import { ParseCache } from '../../util/parseCache.ts';
import { newerFile, nextText } from '../../util/storedFile.ts';

const journalSchema = z.object({
  format: z.literal(1),
  /** Until when the events of the cluster engine have been noted, by the clock of this host. */
  lookedUntil: z.number().optional(),
  /** Parsed one by one, so that an event that cannot be parsed does not affect the others. */
  events: z.array(z.unknown()),
});

export interface EventJournal {
  lookedUntil?: number | undefined;
  /** Newest first. */
  events: ClusterEvent[];
}

/** In the same folder as the failover records, so that a program that watches these notices events too. */
const pathOf = ({ paths }: Pick<Host, 'paths'>): string => join(paths.history, 'events.json');

/**
 * Journals that could not be written, for instance because the system disk is full, by path. This process keeps
 * them until they can be written. Without them, no problem would be news, and the admins would not be notified.
 */
const unwritten = new Map<string, EventJournal>();

export async function readJournal(host: Pick<Host, 'paths'>): Promise<EventJournal> {
  const path = pathOf(host);
  const written = journalIn(await readIfExists(path));
  const kept = unwritten.get(path);
  if (kept === undefined) return written;
  // Another process may have written since.
  return { ...written, ...kept, events: mergeEvents(written.events, kept.events) };
}

/** Every sync reads the journal several times, and rarely changes it. */
const known = new ParseCache<EventJournal>();

const journalIn = (text: string | undefined): EventJournal =>
  text === undefined ? { events: [] } : known.of(text, () => parseJournal(text));

function parseJournal(text: string): EventJournal {
  const found = journalSchema.safeParse(parseJson(text)).data;
  if (found === undefined) return { events: [] };
  const { lookedUntil } = found;
  return {
    events: found.events.flatMap((event) => clusterEventSchema.safeParse(event).data ?? []),
    lookedUntil,
  };
}

/**
 * Changes the journal of this host, one process at a time. Resolves with the events that are new or have
 * changed.
 */
export async function changeJournal(
  host: Host,
  change: (journal: EventJournal) => EventJournal | Promise<EventJournal>,
): Promise<ClusterEvent[]> {
  return await host.exclusively('events', async () => {
    const before = await readJournal(host);
    const after = await change(before);
    const events = keptEvents(mergeEvents(after.events.map(truncated)));
    const known = new Map(before.events.map((event) => [event.id, event.changedAt]));
    const changed = events.filter(({ id, changedAt }) => known.get(id) !== changedAt);
    const path = pathOf(host);
    const isSame = changed.length === 0 && after.lookedUntil === before.lookedUntil;
    if (isSame && !unwritten.has(path)) return [];
    const journal = { ...after, events };
    try {
      await mkdir(host.paths.history, { recursive: true, mode: 0o700 });
      await writeAtomically(path, `${journalText(await readIfExists(path), journal, path)}\n`);
      unwritten.delete(path);
    } catch (error) {
      // The removal of this host may overtake an action on it.
      if (isMissing(error))
        host.log.warn({ path }, 'cannot save the events of this host: their folder was just deleted');
      else host.log.error({ error }, 'cannot save the events of this host; they are lost if it restarts');
      unwritten.set(path, journal);
    }
    return changed;
  });
}

/** Keeps what this release does not understand: fields, kinds, and whole events. Throws `NewerError`. */
function journalText(before: string | undefined, journal: EventJournal, path: string): string {
  const stored = journalSchema.safeParse(parseJson(before ?? '')).data?.events ?? [];
  const valid = journalIn(before).events;
  // Usually all events are valid, and reading the journal has just parsed them.
  const parsed =
    valid.length === stored.length ? valid : stored.map((event) => clusterEventSchema.safeParse(event).data);
  const understood = stored.filter((_, index) => parsed[index] !== undefined);
  const others = stored.filter((_, index) => parsed[index] === undefined).slice(0, maxEvents);
  const known = parsed.filter((event) => event !== undefined);
  const events = [...(withUnknownFields(understood, known, journal.events) as unknown[]), ...others];
  return nextText(before, journalSchema, { format: 1, ...journal, events }, path);
}

/** Adds events that other hosts noted. */
export async function keepEvents(host: Host, events: readonly ClusterEvent[]): Promise<void> {
  if (events.length === 0) return;
  await changeJournal(host, (journal) => ({ ...journal, events: mergeEvents(journal.events, events) }));
}

export const newEventId = (): string => randomUUID();

export const newerJournal = (host: Host): Promise<NewerError | undefined> =>
  newerFile(pathOf(host), journalSchema);
