import type { Heard } from '../../contract/cluster/heartbeats.ts';

export interface Heartbeats {
  /**
   * The heartbeat of each host in each place, as seen here within the last seconds. That on the storage includes this
   * host's own. Never waits for storage, and never rejects. Empty if nothing listens here.
   */
  heard(): Promise<Heard[]>;
  /** Tells this run of SBD and Pacemaker from others. Undefined unless both run, and neither is being stopped. */
  fencedRun?(): Promise<string | undefined>;
}
