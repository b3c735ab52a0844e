import type { FoundEsxi } from '../../contract/console-api/calls/vmwareCalls.ts';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import type { EmbeddedSite } from '../../contract/console-api/embedded.ts';
import type { Prompt, Settings } from '../../contract/console-api/inventory.ts';
import type { Operation } from '../../contract/console-api/operation.ts';
import type { ErrorInfo } from '../../contract/errors.ts';
import { noSections, type SiteState } from '../../health/site/state.ts';
import type { TaskRates } from './taskRates.ts';

/**
 * Everything the core has reported, by kind and host id. Selectors depend only on the parts they read: a
 * changed load figure does not recompute the clusters.
 */
export interface ConsoleState extends SiteState {
  phase: 'starting' | 'ready' | 'failed';
  /** In phase `failed`: why there is nothing to show. */
  startError: ErrorInfo | null;
  /** Why this page will never reconnect to the core. */
  linkEnd: ErrorInfo | null;
  app: Snapshot['app'] | null;
  settings: Settings;
  /** Past rates of the backup tasks, by host id. Hosts report only the current rate. */
  taskRates: Record<string, TaskRates>;
  prompts: Prompt[];
  /** Newest first. */
  operations: Operation[];
  embedded: EmbeddedSite | null;
  /** ESXi hosts that wait for the admin to choose their cluster. */
  foundEsxi: FoundEsxi[];
}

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
