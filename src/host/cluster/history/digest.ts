import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import type { EngineEvent, EngineState } from '../../ports/clusterEngine.ts';
import { type NewEvent, newEvent, withOutage, withOutageEnded } from './outages.ts';

/**
 * Events are processed only at this age. A host that dies takes its links down with it, and these losses must
 * not be reported.
 */
export const settleMs = 15_000;
/** A link is lost before its host: Corosync first waits for the token to time out. */
const beforeHostMs = 30_000;
/** A host that has just come up sees all others join. */
const ownReturnMs = 30_000;
/** Corosync stops on all hosts within this time. It is below `settleMs`, so the pause is in the history by then. */
const ofPauseMs = 10_000;
/** Older events within this time may explain the new ones. */
export const contextMs = Math.max(beforeHostMs, ownReturnMs);
/** Failed fencing is retried again and again. Failures within this time are one event. */
const foldMs = 10 * 60_000;

export interface DigestOptions {
  self: string;
  now: number;
  newId: () => string;
}

/**
 * Returns the events of a host, newest first, with what its cluster engine noticed after `lookedUntil` and up
 * to `settleMs` ago. A flapping link is one event with a count, and so is fencing that keeps failing. Events
 * from the `contextMs` before that only serve as context. Pure.
 */
export function digest(
  known: readonly ClusterEvent[],
  happenings: readonly EngineEvent[],
  lookedUntil: number,
  options: DigestOptions,
): ClusterEvent[] {
  const until = options.now - settleMs;
  const due = happenings
    .filter((one) => one.at > lookedUntil && one.at <= until && !isNoted(one, known))
    .sort((a, b) => a.at - b.at);
  return due.reduce<ClusterEvent[]>(
    (events, one) =>
      isOfLostHost(one, happenings) ||
      isOfPause(one, events) ||
      isNoReturn(one, happenings, events, options.self)
        ? events
        : add(events, one, options),
    [...known],
  );
}

/** Ends the outages of this host's links that are up. Corosync does not log every return, and logs none across a boot. */
export function withLinksBack(
  known: readonly ClusterEvent[],
  links: EngineState['links'],
  { self, now }: Omit<DigestOptions, 'newId'>,
): ClusterEvent[] {
  return links
    .flatMap(({ link, peers }) =>
      peers.flatMap(({ peer, connected }) => (connected ? lostLink(self, link, peer) : [])),
    )
    .reduce((events, topic) => withOutageEnded(events, topic, now), [...known]);
}

/** After the clock was set back, the same time passes twice, and what was noted the first time is still there. */
const isNoted = (one: EngineEvent, known: readonly ClusterEvent[]): boolean =>
  'host' in one &&
  known.some(
    ({ kind, host, at, changedAt }) =>
      kind === one.kind && host === one.host && [at, changedAt].includes(Math.floor(one.at)),
  );

function isOfLostHost(one: EngineEvent, all: readonly EngineEvent[]): boolean {
  if (one.kind !== 'link-lost') return false;
  return all.some(
    ({ kind, at, ...other }) =>
      kind === 'host-lost' &&
      'host' in other &&
      other.host === one.peer &&
      at >= one.at - beforeHostMs &&
      at <= one.at + beforeHostMs,
  );
}

/** A pause stops Corosync on one host a moment before the next, and is noted once all have stopped. */
const isOfPause = (one: EngineEvent, known: readonly ClusterEvent[]): boolean =>
  one.kind === 'link-lost' &&
  known.some(
    ({ kind, severity, at }) =>
      kind === 'pause' && severity === 'warning' && Math.abs(at - one.at) <= ofPauseMs,
  );

/**
 * Includes `fenced`: a host that has not joined since the cluster came up is fenced without having been lost.
 */
const standings: ReadonlySet<ClusterEvent['kind']> = new Set(['host-lost', 'fenced', 'host-returned']);

/**
 * True if this is not a real return. Hosts that were up at the time know about real returns, because they saw
 * the loss or fenced the host. To a host that is coming up, Pacemaker may report itself and all other hosts
 * as returned, or only some, or none. That depends on when Pacemaker has read where to send its alerts.
 */
function isNoReturn(
  one: EngineEvent,
  all: readonly EngineEvent[],
  events: readonly ClusterEvent[],
  self: string,
): boolean {
  if (one.kind !== 'host-returned') return false;
  if (one.host === self) return true;
  const known = events.find(({ kind, host }) => host === one.host && standings.has(kind));
  if (known === undefined || known.kind === 'host-returned') return true;
  return all.some(
    (other) =>
      other.kind === 'host-returned' && other.host === self && Math.abs(other.at - one.at) <= ownReturnMs,
  );
}

function add(
  events: readonly ClusterEvent[],
  one: EngineEvent,
  { self, newId }: DigestOptions,
): ClusterEvent[] {
  const make = (event: NewEvent): ClusterEvent => newEvent(event, { at: one.at, by: self, id: newId() });
  const { at } = one;
  switch (one.kind) {
    case 'link-lost':
      return withOutage(events, make(lostLink(self, one.link, one.peer)));
    case 'link-restored':
      return withOutageEnded(events, lostLink(self, one.link, one.peer), at);
    case 'host-lost':
      return insert(
        events,
        make({
          kind: 'host-lost',
          severity: 'error',
          host: one.host,
          text: `${one.host} is no longer a member of the cluster.`,
        }),
      );
    case 'host-returned':
      return insert(
        events,
        make({
          kind: 'host-returned',
          severity: 'info',
          host: one.host,
          text: `${one.host} is a member of the cluster.`,
        }),
      );
    case 'fenced':
      return insert(
        events,
        make({
          kind: 'fenced',
          severity: 'warning',
          host: one.host,
          text: `${one.host} was fenced.`,
          ...detailsOf(one.detail),
        }),
      );
    case 'fencing-failed': {
      // Each loss of a host has its own event, and so its own notification.
      const before = events.find(
        ({ kind, host }) => (kind === 'fencing-failed' || kind === 'host-lost') && host === one.host,
      );
      if (before?.kind === 'fencing-failed' && at - before.changedAt <= foldMs) {
        const again = { ...before, changedAt: at, count: (before.count ?? 1) + 1 };
        return events.map((event) => (event === before ? again : event));
      }
      return insert(
        events,
        make({
          kind: 'fencing-failed',
          severity: 'error',
          host: one.host,
          text: `The fencing of ${one.host} failed.`,
          ...detailsOf(one.detail),
        }),
      );
    }
  }
}

const detailsOf = (detail: string): { details?: string[] } => (detail === '' ? {} : { details: [detail] });

/**
 * Both ends note the loss, and the common subject makes it the same event. Links have Corosync's numbers,
 * from 0.
 */
function lostLink(self: string, link: number, peer: string): NewEvent {
  const ends = [self, peer].sort();
  return {
    kind: 'link-lost',
    severity: 'warning',
    subject: `link ${link} ${ends.join(' ')}`,
    text: `Heartbeat link ${link} between ${ends.join(' and ')} was lost.`,
  };
}

const insert = (events: readonly ClusterEvent[], event: ClusterEvent): ClusterEvent[] =>
  [event, ...events].sort((a, b) => b.at - a.at);
