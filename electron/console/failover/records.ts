import type { Logger } from 'pino';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { ask, type MemberSession, onlineMembers } from '../clusters/ask.ts';
import { isOnline, knownCluster } from '../clusters/clusterRef.ts';
import type { EventHub } from '../events.ts';
import type { Sessions } from '../sessions/sessions.ts';

/** Number of recent failovers used to predict durations. */
const MAX_RECORDS = 5;

/**
 * Fetches the record of a failover from the online host with the newest state of it. Tries its owner first,
 * then hosts that list it, then the others. Rejects with `unreachable`, or with the error of the last host
 * that was asked.
 */
export async function fetchRecord(
  sessions: Sessions,
  clusterId: string,
  id: string,
): Promise<FailoverRecord> {
  const cluster = knownCluster(sessions.views(), clusterId);
  let problem: unknown = new MinimeError({
    kind: 'unreachable',
    message: `No host of ${cluster.name} is connected.`,
    remedy: 'Connect to one of its hosts, then try again.',
  });
  for (const { session } of byKnowledge(onlineMembers(sessions, cluster), id)) {
    try {
      return (await ask(session, 'failover.get', { id })).record;
    } catch (thrown) {
      problem = thrown;
    }
  }
  throw problem;
}

function byKnowledge(members: readonly MemberSession[], id: string): MemberSession[] {
  const rank = ({ name, session }: MemberSession): number => {
    const { history } = session.view().sections;
    if (history?.carriedOn.includes(id) === true) return 0;
    const listed = history?.failovers.find((failover) => failover.id === id);
    if (listed === undefined) return 3;
    return listed.owner === name ? 1 : 2;
  };
  return members.toSorted((a, b) => rank(a) - rank(b));
}

/** Recently completed failovers. Each is fetched as soon as a host lists it. */
export interface PastRecords {
  of(clusterId: string): FailoverRecord[];
  dispose(): void;
}

export function followRecords(options: {
  sessions: Sessions;
  events: EventHub;
  logger: Logger;
}): PastRecords {
  const { sessions, events, logger } = options;
  const records = new Map<string, Map<string, FailoverRecord>>();
  const fetching = new Set<string>();

  const fetch = async (clusterId: string, id: string) => {
    if (records.get(clusterId)?.has(id) === true || fetching.has(id)) return;
    fetching.add(id);
    try {
      const record = await fetchRecord(sessions, clusterId, id);
      const known = records.get(clusterId) ?? new Map<string, FailoverRecord>();
      known.set(id, record);
      records.set(clusterId, newest(known));
    } catch (thrown) {
      // Only the predicted times depend on this record, and the next change of the list triggers another
      // attempt.
      logger.info(
        { clusterId, message: toErrorInfo(thrown).message },
        'record of a failover was not fetched',
      );
    } finally {
      fetching.delete(id);
    }
  };

  const look = (hostId: string) => {
    const view = sessions.get(hostId).view();
    const { history, cluster } = view.sections;
    // The first sections of a host arrive before it accepts calls.
    if (cluster?.id === undefined || !isOnline(view)) return;
    const ended = (history?.failovers ?? []).filter(
      // ESXi hosts have other durations.
      ({ ended: at, ofVmware }) => at !== undefined && ofVmware === undefined,
    );
    for (const { id } of ended.slice(0, MAX_RECORDS)) void fetch(cluster.id, id);
  };
  const end = events.onEvent(({ name, data }) => {
    if (name === 'host.section' && data.section === 'history') look(data.hostId);
    else if (name === 'host.connection' && data.connection.state === 'online') look(data.hostId);
  });
  return {
    of: (clusterId) => [...(records.get(clusterId)?.values() ?? [])],
    dispose: end,
  };
}

function newest(records: ReadonlyMap<string, FailoverRecord>): Map<string, FailoverRecord> {
  const sorted = [...records].sort(([, a], [, b]) => b.times.begun - a.times.begun);
  return new Map(sorted.slice(0, MAX_RECORDS));
}
