import type { ClusterEvent } from '../../../contract/cluster/events.ts';

/** An event before it has an id, a time and the host that notes it. */
export type NewEvent = Pick<ClusterEvent, 'kind' | 'severity' | 'text'> &
  Partial<Pick<ClusterEvent, 'host' | 'subject' | 'by' | 'details'>>;

export const newEvent = (
  event: NewEvent,
  { at, by, id }: { at: number; by: string; id: string },
): ClusterEvent => ({
  ...event,
  id,
  at: Math.floor(at),
  changedAt: Math.floor(at),
  notedBy: by,
});

/** If a problem comes back within this time, it is the same outage. */
const sameOutageMs = 10 * 60_000;

/**
 * Ensures that each state of an event is later than the previous one, even if the clock stands still or is
 * set back.
 */
const after = ({ changedAt }: ClusterEvent, at: number): number => Math.max(Math.floor(at), changedAt + 1);

type Topic = Pick<NewEvent, 'kind' | 'host' | 'subject'>;

const isAbout = (event: ClusterEvent, { kind, host, subject }: Topic): boolean =>
  event.kind === kind && event.host === host && event.subject === subject;

/** The outage of this topic that has not ended. `events`: newest first. */
export const openOutage = (events: readonly ClusterEvent[], topic: Topic): ClusterEvent | undefined =>
  events.find((event) => isAbout(event, topic) && event.until === undefined);

/** Adds an outage. Returns the same events if it is already open. Newest first. Pure. */
export function withOutage(events: readonly ClusterEvent[], outage: ClusterEvent): ClusterEvent[] {
  if (openOutage(events, outage) !== undefined) return [...events];
  const before = events.find((event) => isAbout(event, outage));
  if (before?.until !== undefined && outage.at - before.until <= sameOutageMs) {
    const { until: _, ...reopened } = before;
    const again = { ...reopened, changedAt: after(before, outage.at), count: (before.count ?? 1) + 1 };
    return events.map((event) => (event === before ? again : event));
  }
  return [outage, ...events].sort((a, b) => b.at - a.at);
}

/** Ends the open outage of this topic. Returns the same events if there is none. Pure. */
export function withOutageEnded(events: readonly ClusterEvent[], topic: Topic, at: number): ClusterEvent[] {
  const open = openOutage(events, topic);
  return events.map((event) =>
    event === open ? { ...event, until: Math.floor(at), changedAt: after(event, at) } : event,
  );
}
