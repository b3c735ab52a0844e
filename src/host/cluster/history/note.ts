import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';
import type { Peers } from '../../ports/peers.ts';
import { changeJournal, type EventJournal, newEventId, readJournal } from './journal.ts';
import { type NewEvent, newEvent, openOutage, withOutage, withOutageEnded } from './outages.ts';

const tellTimeoutMs = 3000;

/**
 * `told` resolves when all other hosts have the event or did not answer, for programs that end after that.
 * Neither promise ever rejects.
 */
interface Noted {
  told: Promise<void>;
  /** False if the event was already known, or is a problem that has come back within minutes. */
  news: boolean;
}

const telling = new WeakMap<Peers, Promise<void>>();

/**
 * Resolves when the other hosts have every event noted so far, or did not answer. A command that changes something must
 * wait for it before it ends.
 */
export async function allTold({ peers }: Pick<Host, 'peers'>): Promise<void> {
  await telling.get(peers);
}

/**
 * Notes what happened here, and sends it to the other hosts. Never rejects: nothing may fail because an event
 * could not be noted.
 */
export async function noteEvent(host: Host, event: NewEvent): Promise<Noted> {
  return await noted(host, async (journal) => {
    const by = await nodeNameOf(host);
    const made = newEvent(event, { at: host.clock.now(), by, id: newEventId() });
    return { ...journal, events: [made, ...journal.events] };
  });
}

/** For an event that several places or hosts may come to note. `id`: the UUID that they all give it. */
export async function noteOnce(
  host: Host,
  event: NewEvent,
  { id, at }: { id: string; at: number },
): Promise<Noted> {
  return await noted(host, async (journal) =>
    journal.events.some((known) => known.id === id)
      ? journal
      : { ...journal, events: [newEvent(event, { at, by: await nodeNameOf(host), id }), ...journal.events] },
  );
}

/** Notes that a lasting problem has begun or continues or, with `over`, that it has ended. */
export async function noteOutage(
  host: Host,
  event: NewEvent,
  { over }: { over: boolean } = { over: false },
): Promise<Noted> {
  // Most calls report that there is still no problem. They need no lock.
  if (over && !(await isOpen(host, event))) return { told: Promise.resolve(), news: false };
  return await noted(host, async (journal) => {
    const at = host.clock.now();
    if (over) return { ...journal, events: withOutageEnded(journal.events, event, at) };
    const made = newEvent(event, { at, by: await nodeNameOf(host), id: newEventId() });
    return { ...journal, events: withOutage(journal.events, made) };
  });
}

const isOpen = (host: Host, event: NewEvent): Promise<boolean> =>
  readJournal(host).then(
    ({ events }) => openOutage(events, event) !== undefined,
    () => true,
  );

async function noted(host: Host, change: (journal: EventJournal) => Promise<EventJournal>): Promise<Noted> {
  try {
    const events = await changeJournal(host, change);
    const isNew = ({ count, until }: ClusterEvent): boolean => count === undefined && until === undefined;
    const told = sendToOthers(host, events);
    telling.set(
      host.peers,
      Promise.all([telling.get(host.peers), told]).then(() => undefined),
    );
    return { told, news: events.some(isNew) };
  } catch (error) {
    host.log.error({ error }, 'cannot record an event');
    return { told: Promise.resolve(), news: false };
  }
}

async function sendToOthers(host: Host, events: ClusterEvent[]): Promise<void> {
  if (events.length === 0) return;
  const config = await configIfGood(host);
  const others = Object.keys(config?.dispatch?.hosts ?? {}).filter((name) => name !== config?.nodeName);
  await Promise.all(
    others.map((other) =>
      host.peers
        .call(other, 'events.note', { events }, { timeoutMs: tellTimeoutMs })
        // A host that is down fetches the event when it is back.
        .catch((error: unknown) => host.log.info({ error, other }, 'cannot send an event to a host')),
    ),
  );
}
