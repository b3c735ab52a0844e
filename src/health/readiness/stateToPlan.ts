import type { ClusterSection } from '../../contract/cluster/clusterState.ts';
import type { Policy } from '../../contract/cluster/policy.ts';
import type { HostView } from '../../contract/console-api/consoleApi.ts';
export type Reported = Pick<HostView, 'sections'>;

/** What is known about a host of a cluster. */
export interface HostToPlan<View = Reported> {
  name: string;
  /** Null if no host in the inventory matches. */
  view: View | null;
  /** True if its vmcl answers, so its sections are current. */
  online: boolean;
  /** True if the cluster currently counts the host as a member. Null if no host that could know is online. */
  member: boolean | null;
}

export interface StateToPlan<View = Reported> {
  id: string;
  name: string;
  /** Sorted by name. */
  hosts: HostToPlan<View>[];
  /**
   * The state reported by the most trustworthy host that is online. Null if no host with a running engine is
   * online.
   */
  cluster: ClusterSection | null;
  /** The current policy. `initialPolicy` if it has never been edited. Null if no online host reports it. */
  policy: Policy | null;
  /** Hosts in maintenance. */
  maintenance: ReadonlySet<string>;
}
