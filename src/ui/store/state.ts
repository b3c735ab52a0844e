import type { FoundEsxi } from '../../contract/console-api/calls/vmwareCalls.ts';
import type { ClusterReadiness, Snapshot } from '../../contract/console-api/consoleApi.ts';
import type { EmbeddedSite } from '../../contract/console-api/embedded.ts';
import type { Connection, HostEntry, Prompt, Settings } from '../../contract/console-api/inventory.ts';
import type { Operation } from '../../contract/console-api/operation.ts';
import type { ErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import type { SectionName, Sections } from '../../contract/host-api/hostState.ts';
import type { TaskRates } from './taskRates.ts';

export type HostSections = { [K in SectionName]: Record<string, Sections[K]> };

/**
 * Everything the core has reported, by kind and host id. Selectors depend only on the parts they read: a
 * changed load figure does not recompute the clusters.
 */
export interface ConsoleState {
  phase: 'starting' | 'ready' | 'failed';
  /** In phase `failed`: why there is nothing to show. */
  startError: ErrorInfo | null;
  linkUp: boolean;
  /** Since when nothing on the screen is being updated, by this page's clock. */
  linkLostAt: number | null;
  /** Why this page will never reconnect to the core. */
  linkEnd: ErrorInfo | null;
  app: Snapshot['app'] | null;
  settings: Settings;
  hostIds: string[];
  entries: Record<string, HostEntry>;
  connections: Record<string, Connection>;
  lastHeardAt: Record<string, number | null>;
  sections: HostSections;
  /** Past rates of the backup tasks, by host id. Hosts report only the current rate. */
  taskRates: Record<string, TaskRates>;
  /** Sections that did not fit their schema, by host id. */
  unreadable: Record<string, Finding>;
  prompts: Prompt[];
  /** Newest first. */
  operations: Operation[];
  /** What would happen if a host failed now, by cluster id. */
  readiness: Record<string, ClusterReadiness>;
  embedded: EmbeddedSite | null;
  /** ESXi hosts that wait for the admin to choose their cluster. */
  foundEsxi: FoundEsxi[];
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
  vmware: {},
});

export const initialState = (): ConsoleState => ({
  phase: 'starting',
  startError: null,
  linkUp: true,
  linkLostAt: null,
  linkEnd: null,
  app: null,
  settings: { theme: 'system' },
  hostIds: [],
  entries: {},
  connections: {},
  lastHeardAt: {},
  sections: noSections(),
  taskRates: {},
  unreadable: {},
  prompts: [],
  operations: [],
  readiness: {},
  embedded: null,
  foundEsxi: [],
});
