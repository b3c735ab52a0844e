import type { Plan } from '../../contract/cluster/plan.ts';

/**
 * What would become of a VM if its host failed now. Every screen takes its answer from this one value.
 *
 * | verdict | the VM would | because |
 * |---|---|---|
 * | `restarts` | restart | |
 * | `untried` | restart | but no other host has had a trial start of it yet |
 * | `awaits-admin` | restart | once an admin confirms that its host is off |
 * | `unproved` | be tried | no trial start has proved all of it |
 * | `unprotected` | stay down | of something about the VM, or about its VMware host |
 * | `paused` | stay down | high availability is paused |
 * | `no-quorum` | stay down | the cluster has no quorum now |
 * | `last-vote` | stay down | the other hosts would lose quorum |
 * | `last-host` | stay down | no other host is up |
 * | `outside` | stay down | its host runs it, but has left the cluster |
 * | `no-fencing` | stay down | nothing would fence its host |
 * | `maintenance` | stay down | all hosts that could start it are in maintenance |
 * | `hosts-down` | stay down | all hosts that could start it are away |
 * | `no-host` | stay down | the planner finds no host for it |
 * | `rule` | stay down | the policy says so |
 * | `single-host` | stay down | its site has no other host |
 * | `unknown` | | the console has no current reports |
 */
export type Restart = keyof typeof kinds;

/** `intended`: the VM would stay down, and an admin has chosen that. */
const kinds = {
  restarts: 'restarts',
  untried: 'restarts',
  'awaits-admin': 'restarts',
  unproved: 'unprotected',
  unprotected: 'unprotected',
  paused: 'unprotected',
  'no-quorum': 'unprotected',
  'last-vote': 'unprotected',
  'last-host': 'unprotected',
  outside: 'unprotected',
  'no-fencing': 'unprotected',
  maintenance: 'unprotected',
  'hosts-down': 'unprotected',
  'no-host': 'unprotected',
  rule: 'intended',
  'single-host': 'intended',
  unknown: 'unknown',
} as const;

export const wouldRestart = (restart: Restart): boolean => kinds[restart] === 'restarts';

export const isUnprotected = (restart: Restart): boolean => kinds[restart] === 'unprotected';

export type PlannedVm = Plan['vms'][number];

/** The planner's part of the verdict. It knows of room and rules, but nothing of quorum, fencing or KVM as a fallback. */
export function restartByPlan(planned: PlannedVm | undefined): Restart {
  if (planned?.outcome !== 'stays-down') return 'restarts';
  return planned.cause === 'rule' ? 'rule' : 'no-host';
}
