import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { LastKnown } from '../../../src/contract/console-api/inventory.ts';
import type { EventHub } from '../events.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { Inventory } from './inventory.ts';

/**
 * What a host reports about itself. Null until it has reported its name and whether it belongs to a cluster.
 */
export function lastKnownOf({ sections: { system, cluster } }: HostView): LastKnown | null {
  if (system === undefined || cluster === undefined) return null;
  const { nodeName } = system;
  if (cluster.engine === 'none' || cluster.id === undefined) return { nodeName };
  return {
    nodeName,
    cluster: { id: cluster.id, name: cluster.name ?? cluster.id, ...(cluster.alone && { alone: true }) },
  };
}

export interface RememberOptions {
  inventory: Inventory;
  sessions: Sessions;
  events: EventHub;
  logger: Logger;
}

/**
 * Stores what hosts report about themselves whenever it changes. Removes the cluster of a host that no longer
 * has the host program. Returns a function that stops this.
 */
export function rememberHosts({ inventory, sessions, events, logger }: RememberOptions): () => void {
  return events.onEvent((event) => {
    if (event.name === 'host.connection' && event.data.connection.state === 'bare') {
      const known = inventory.find(event.data.hostId)?.lastKnown;
      if (known?.cluster === undefined) return;
      remember(event.data.hostId, { nodeName: known.nodeName });
      // Otherwise the page shows that cluster again as soon as the host is off.
      const entry = inventory.find(event.data.hostId);
      if (entry !== undefined) sessions.setEntry({ ...entry, lastKnown: { nodeName: known.nodeName } });
    }
    if (event.name !== 'host.section') return;
    const { hostId, section } = event.data;
    if (section !== 'system' && section !== 'cluster') return;
    remember(hostId, lastKnownOf(sessions.get(hostId).view()));
  });

  function remember(hostId: string, lastKnown: LastKnown | null): void {
    if (lastKnown === null || isDeepStrictEqual(lastKnown, inventory.find(hostId)?.lastKnown)) return;
    inventory.remember(hostId, lastKnown).catch((error: unknown) => {
      // This only helps at the next start. If the data folder is the problem, the admin's next change reports
      // it.
      logger.warn({ hostId, err: error }, 'what the host told of itself was not kept');
    });
  }
}
