import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { contextMs, digest, settleMs, withLinksBack } from '../../cluster/history/digest.ts';
import { changeJournal, newEventId } from '../../cluster/history/journal.ts';
import { fencingFailedMessage, withMissingVms } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { missingVms } from '../../wanted/vmLists.ts';

/** How far back a call looks at most, for example after this host was down for days. */
const oldestMs = 24 * 60 * 60_000;
/**
 * How far back to look after the clock was set back. Otherwise new events would have to wait until the clock
 * reaches its old time again. This is enough, because this host looks every two minutes.
 */
const sinceSetBackMs = 5 * 60_000;

/**
 * Adds to this host's history what the cluster engine has noticed since the last call, and notifies the
 * admins if a fencing has failed. The events are not sent to the other hosts, which collect them from their
 * own engines. Never rejects: the next sync tries again.
 */
export async function collectEvents(host: Host): Promise<void> {
  try {
    const self = await nodeNameOf(host);
    // The callback below sets this. The admins are notified after the history is saved.
    let fencingsToReport: ClusterEvent[] = [];
    // The journal is the file of the history. `lookedUntil` is the time up to which events were collected.
    await changeJournal(host, async ({ events, lookedUntil }) => {
      const now = host.clock.now();
      // `digest` leaves the events of the last `settleMs` to the next call, because what follows an event may
      // still explain it. `until` is that same limit.
      const until = Math.floor(now - settleMs);
      // `lookedUntil` is undefined at the first call. Events from before this host joined are not noted.
      if (lookedUntil === undefined) return { events, lookedUntil: until };
      const wasSetBack = lookedUntil > now;
      const since = wasSetBack ? now - sinceSetBackMs : Math.max(lookedUntil, now - oldestMs);
      // `digest` turns what the engine has seen into events. What came before `since` serves only as context.
      const happenings = await host.engine.happened(since - contextMs);
      // If nothing has happened, the next call covers this time again.
      if (happenings.every(({ at }) => at <= since))
        return { events: await withoutStaleOutages(host, self, events), lookedUntil };
      const updated = digest(events, happenings, since, { self, now, newId: newEventId });
      const oldIds = new Set(events.map(({ id }) => id));
      const failedFencings = updated.filter(({ id, kind }) => kind === 'fencing-failed' && !oldIds.has(id));
      // `isFirstMember` may reject, so it is called before the events are saved. A saved event is no longer
      // new to the next call, which would therefore not make up for the notification.
      const mustNotify = failedFencings.length > 0 && (await isFirstMember(host, self));
      fencingsToReport = mustNotify ? failedFencings : [];
      return { events: updated, lookedUntil: wasSetBack ? until : Math.max(until, lookedUntil) };
    });
    // The `host` of such an event is the host that could not be fenced.
    for (const { host: target } of fencingsToReport)
      if (target !== undefined)
        notifyInBackground(host, withMissingVms(fencingFailedMessage(target), await missingVms(host)));
  } catch (error) {
    host.log.warn({ error }, 'cannot save Pacemaker events to the history');
  }
}

/** Call this only if Corosync has logged nothing new, since its log has the exact time of a return. */
async function withoutStaleOutages(
  host: Host,
  self: string,
  events: ClusterEvent[],
): Promise<ClusterEvent[]> {
  if (!events.some(({ kind, until }) => kind === 'link-lost' && until === undefined)) return events;
  return withLinksBack(events, (await host.engine.state()).links, { self, now: host.clock.now() });
}

/**
 * True if this host is the first online member of a cluster with quorum. That member notifies the admins of a
 * failed fencing, because no failover has begun whose owner could do so.
 */
async function isFirstMember(host: Host, self: string): Promise<boolean> {
  const { members, quorate } = await host.engine.state();
  return quorate && members.find(({ online }) => online)?.name === self;
}
