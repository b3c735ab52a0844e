import type { Member } from '../../../../contract/cluster/clusterState.ts';
import type { EngineEvent } from '../../../ports/clusterEngine.ts';
import { parseLinkLog } from './corosync/linkLog.ts';
import type { ClusterEvent } from './events.ts';

/** Events from the alert agent and from Corosync's log after `since`, oldest first. Pure. */
export function engineEvents(
  since: number,
  members: readonly Pick<Member, 'name' | 'nodeId'>[],
  noted: readonly ClusterEvent[],
  log: string,
): EngineEvent[] {
  const names = new Map(members.map(({ name, nodeId }) => [nodeId, name]));
  return [...noted.map(fromAlert), ...parseLinkLog(log, (id) => names.get(id))]
    .filter(({ at }) => at > since)
    .sort((a, b) => a.at - b.at);
}

function fromAlert(event: ClusterEvent): EngineEvent {
  const { node: host, at } = event;
  switch (event.kind) {
    case 'lost':
      return { kind: 'host-lost', host, at };
    case 'member':
      return { kind: 'host-returned', host, at };
    case 'fenced':
    case 'fencing-failed':
      return { kind: event.kind, host, at, detail: event.detail };
  }
}
