import type { Finding } from '../../contract/finding.ts';
import type { HostIdentity } from './hosts.ts';

export interface VmProblem {
  finding: Finding;
  host: HostIdentity | null;
  /** The UUID of a VM whose page shows the screen of its dead guest. */
  guest?: string;
  /** VMs that the admin can resume. */
  resume?: PausedOnHost[];
}

export interface PausedOnHost {
  node: string;
  uuids: string[];
}
