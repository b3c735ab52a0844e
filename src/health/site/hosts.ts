import type { Connection } from '../../contract/console-api/inventory.ts';
import { keeper, memoize } from './memoize.ts';
import type { SiteState } from './state.ts';

/**
 * How current a host's data is. `live`: being updated now. `stale`: was live once and may be outdated.
 * `none`: the host has never reported anything.
 */
export type Freshness = 'live' | 'stale' | 'none';

export interface HostIdentity {
  id: string;
  /** The node name, or the address until the host has reported its name. */
  name: string;
  address: string;
  /** True if this is not a real machine but runs inside Minime. */
  embedded: boolean;
  connection: Connection;
  freshness: Freshness;
  /**
   * When the data was last known to be correct, by this machine's clock. Null if it never was, or still is.
   */
  staleSince: number | null;
}

const fallbackConnection: Connection = { state: 'disconnected', since: 0 };

const keepHosts = keeper<HostIdentity>();

/** Every host of the inventory, by id. Does not depend on load or VMs. */
export const selectHosts = memoize(
  [
    (state: SiteState) => state.hostIds,
    (state: SiteState) => state.entries,
    (state: SiteState) => state.connections,
    (state: SiteState) => state.lastHeardAt,
    (state: SiteState) => state.sections.system,
    (state: SiteState) => state.linkLostAt,
  ] as const,
  (ids, entries, connections, lastHeardAt, system, linkLostAt): Record<string, HostIdentity> => {
    const hosts = new Map<string, HostIdentity>();
    for (const id of ids) {
      const connection = connections[id] ?? fallbackConnection;
      const online = connection.state === 'online';
      const heard = lastHeardAt[id] ?? null;
      const told = system[id] !== undefined;
      const live = online && linkLostAt === null;
      hosts.set(id, {
        id,
        name: system[id]?.nodeName ?? entries[id]?.lastKnown?.nodeName ?? entries[id]?.address ?? id,
        address: entries[id]?.address ?? id,
        embedded: entries[id]?.embedded === true,
        connection,
        freshness: live ? 'live' : told ? 'stale' : 'none',
        staleSince: live ? null : online ? linkLostAt : heard,
      });
    }
    return Object.fromEntries(keepHosts(hosts));
  },
);
