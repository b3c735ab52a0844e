import { type WatchedVault } from '../../contract/console-api/calls/vaultCalls.ts';
import type { ClusterReadiness } from '../../contract/console-api/consoleApi.ts';
import type { Connection, HostEntry } from '../../contract/console-api/inventory.ts';
import type { Finding } from '../../contract/finding.ts';
import type { SectionName, Sections } from '../../contract/host-api/hostState.ts';

export type HostSections = { [K in SectionName]: Record<string, Sections[K]> };

/** What one observer, a console or a host, has heard from hosts. */
export interface SiteState {
  linkUp: boolean;
  /** Since when nothing on the screen is being updated, by this page's clock. */
  linkLostAt: number | null;
  hostIds: string[];
  entries: Record<string, HostEntry>;
  connections: Record<string, Connection>;
  lastHeardAt: Record<string, number | null>;
  sections: HostSections;
  /** Sections that did not fit their schema, by host id. */
  unreadable: Record<string, Finding>;
  /** What would happen if a host failed now, by cluster id. */
  readiness: Record<string, ClusterReadiness>;
  /** What a console has seen in vaults by itself. */
  watchedVaults?: WatchedVault[] | undefined;
}

export const noSections = (): HostSections => ({
  system: {},
  load: {},
  vms: {},
  cluster: {},
  quorumDisks: {},
  policy: {},
  failover: {},
  history: {},
  backups: {},
  trials: {},
  replicas: {},
  vmware: {},
});
