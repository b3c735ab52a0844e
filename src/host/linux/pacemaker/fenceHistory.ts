import type { Fencing } from '../../../contract/cluster/clusterState.ts';
import { attribute, children, parseXml } from '../../../util/xml.ts';

type FenceEvent = Fencing['history'][number];

const maximumHistory = 20;

/**
 * Parses `stonith_admin --history=* --verbose --output-as=xml`, newest first. Pacemaker lists the same
 * fencing once per requester.
 */
export function parseFenceHistory(xml: string): FenceEvent[] {
  const result = parseXml(xml, 'pacemaker-result');
  const events = new Map<string, FenceEvent>();
  for (const event of children(result, 'list').flatMap((list) => children(list, 'fence_event'))) {
    const at = parseTime(attribute(event, 'completed'));
    const status = attribute(event, 'status');
    const client = attribute(event, 'client').replace(/\.\d+$/, '');
    const by = attribute(event, 'delegate');
    const entry: FenceEvent = {
      target: attribute(event, 'target'),
      action: attribute(event, 'action'),
      outcome: status === 'success' ? 'success' : status === 'failed' ? 'failed' : 'pending',
      ...(at === undefined ? {} : { at }),
      ...(client === '' ? {} : { client }),
      ...(by === '' ? {} : { by }),
    };
    const key = [entry.target, entry.action, entry.outcome, entry.at].join(' ');
    if (!events.has(key)) events.set(key, entry);
  }
  // A fencing that is still in progress is the newest.
  const when = (event: FenceEvent): number => event.at ?? Number.MAX_SAFE_INTEGER;
  const newestFirst = [...events.values()].sort((a, b) => when(b) - when(a));
  return newestFirst.slice(0, maximumHistory);
}

/** Parses "2026-11-22 17:11:51Z", or with an offset: "… 17:11:51 +01:00". */
function parseTime(text: string): number | undefined {
  const time = Date.parse(text.replace(' ', 'T').replace(' ', ''));
  return Number.isNaN(time) ? undefined : time;
}
