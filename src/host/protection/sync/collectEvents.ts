import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { contextMs, digest, settleMs } from '../../cluster/history/digest.ts';
import { changeJournal, newEventId } from '../../cluster/history/journal.ts';
import { fencingFailedMessage, withMissingVms } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { missingVms } from '../../wanted/vmLists.ts';

/** Events that are older when this host first looks for them are ignored. */
const oldestMs = 24 * 60 * 60_000;
/**
 * How far back to look after the clock was set back. Otherwise new events would have to wait until the clock
 * reaches its old time again. This is enough, because this host looks every two minutes.
 */
const sinceSetBackMs = 5 * 60_000;

/**
 * Notes what the cluster engine has noticed since the last call. Does not send it to the other hosts, which
 * notice it themselves. Never rejects: the next sync tries again.
 */
export async function collectEvents(host: Host): Promise<void> {
  try {
    const self = await nodeNameOf(host);
    let failedFencings: ClusterEvent[] = [];
    let mustNotify = false;
    await changeJournal(host, async ({ events, lookedUntil }) => {
      const now = host.clock.now();
      // The last `settleMs` are left to the next call, because what follows an event may still explain it.
      const until = Math.floor(now - settleMs);
      // `lookedUntil` is undefined at the first call. Events from before this host joined are not noted.
      if (lookedUntil === undefined) return { events, lookedUntil: until };
      const wasSetBack = lookedUntil > now;
      const since = wasSetBack ? now - sinceSetBackMs : Math.max(lookedUntil, now - oldestMs);
      // `digest` turns what the engine has seen into events. What came before `since` serves only as context.
      const happenings = await host.engine.happened(since - contextMs);
      if (happenings.length === 0) return { events, lookedUntil };
      const after = digest(events, happenings, since, { self, now, newId: newEventId });
      const known = new Set(events.map(({ id }) => id));
      failedFencings = after.filter(({ id, kind }) => kind === 'fencing-failed' && !known.has(id));
      // We ask before the event is saved. Only new events are reported, so if the question failed afterwards,
      // the notification would be lost.
      mustNotify = failedFencings.length > 0 && (await isFirstMember(host, self));
      return { events: after, lookedUntil: wasSetBack ? until : Math.max(until, lookedUntil) };
    });
    if (mustNotify)
      // Every event of this kind names the host that could not be fenced.
      for (const target of failedFencings.flatMap((event) => event.host ?? []))
        notifyInBackground(host, withMissingVms(fencingFailedMessage(target), await missingVms(host)));
  } catch (error) {
    host.log.warn({ error }, 'cannot save Pacemaker events to the history');
  }
}

/** While fencing fails, no failover has an owner. So the first remaining member notifies the admins. */
async function isFirstMember(host: Host, self: string): Promise<boolean> {
  const { members, quorate } = await host.engine.state();
  return quorate && members.find(({ online }) => online)?.name === self;
}
