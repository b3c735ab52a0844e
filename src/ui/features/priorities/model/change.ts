import type {
  FailoverSettings,
  GroupRule,
  OverCpu,
  ReadinessCondition,
  Thresholds,
  VmRule,
} from '../../../../contract/cluster/policy.ts';

/** The VMs of the tier between which others are placed. If both are null, they go to the end of the tier. */
export interface Anchors {
  after: string | null;
  before: string | null;
}

/**
 * One change that the admin made to the policy. It refers to names and uuids instead of indices, so that it
 * can be reapplied after another admin has changed the policy.
 */
export type Change =
  | { kind: 'move'; vms: string[]; tier: string; anchors: Anchors }
  /** Removes VMs from all tiers. They then come last, sorted by name. */
  | { kind: 'unlist'; vms: string[] }
  /** Adds a tier right above the tier `before`, or last if that is null. */
  | { kind: 'add-tier'; name: string; before: string | null }
  | { kind: 'rename-tier'; tier: string; name: string }
  /**
   * The VMs of the tier move to the end of the tier above. Those of the first tier move to the beginning of
   * the next one.
   */
  | { kind: 'remove-tier'; tier: string }
  | { kind: 'move-tier'; tier: string; before: string | null }
  | { kind: 'set-readiness'; tier: string; readiness: ReadinessCondition }
  /** `host` is null for the cluster's default. `value` is null to remove the host's own value. */
  | { kind: 'set-threshold'; host: string | null; part: keyof Thresholds; value: number | null }
  | { kind: 'set-over-cpu'; overCpu: OverCpu }
  | { kind: 'set-overcommit'; percent: number }
  | { kind: 'set-restart'; vms: string[]; restart: NonNullable<VmRule['restart']> }
  | { kind: 'set-when-hung'; vms: string[]; restarts: boolean }
  /** `hosts` is null if any host is allowed. */
  | { kind: 'set-allowed'; vms: string[]; hosts: string[] | null }
  /** `hosts` has the best one first, and is null if none is preferred. */
  | { kind: 'set-preferred'; vms: string[]; hosts: string[] | null }
  | { kind: 'add-group'; group: GroupRule }
  | { kind: 'set-group'; name: string; group: GroupRule }
  | { kind: 'remove-group'; name: string }
  | { kind: 'set-failover'; settings: Partial<FailoverSettings> };

/**
 * Identifies what a change is about if the next one may continue it (a slider being dragged, a number being
 * typed). Such changes count as one. Null if the change stands alone.
 */
export function continuationOf(change: Change): string | null {
  switch (change.kind) {
    case 'set-threshold':
      return change.value === null ? null : `${change.kind}/${change.host ?? ''}/${change.part}`;
    case 'set-overcommit':
      return change.kind;
    case 'set-failover':
      return `${change.kind}/${Object.keys(change.settings).join()}`;
    case 'set-readiness':
      return `${change.kind}/${change.tier}/${change.readiness.kind}`;
    case 'move':
    case 'unlist':
    case 'add-tier':
    case 'rename-tier':
    case 'remove-tier':
    case 'move-tier':
    case 'set-over-cpu':
    case 'set-restart':
    case 'set-when-hung':
    case 'set-allowed':
    case 'set-preferred':
    case 'add-group':
    case 'set-group':
    case 'remove-group':
      return null;
  }
}
