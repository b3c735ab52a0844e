import type { Why } from '../../../../contract/cluster/failover.ts';
import type { Plan, PlannedStaysDown } from '../../../../contract/cluster/plan.ts';
import {
  overCpuText,
  refusalText,
  staysDownText,
  yieldedTexts,
} from '../../../../contract/cluster/planText.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { fromSurveys, type TrialsOfVm, trialsOf } from '../../../../planner/fromSurveys.ts';
import type { PlanVm } from '../../../../planner/input.ts';
import { plan } from '../../../../planner/plan.ts';
import { bestReplica, tiedToReplica } from '../../../../planner/replicas.ts';
import type { Surveyed } from '../../../cluster/survey/survey.ts';
import { type RoundVm, runsSomewhere } from '../model/roundVm.ts';
import { acceptLossOn } from '../model/why.ts';

/**
 * A survey takes less time than this. So a VM that was up this long before a survey ended must show in it,
 * unless it has stopped.
 */
const surveyMs = 30_000;

/** Where one VM starts, or why it stays down. `position` is its place in the sequence of starts. */
export type Placed =
  | { uuid: string; outcome: 'start'; host: string; position: number; reasons: string[] }
  /** `final` is true if no host may ever take the VM, whatever changes on the hosts. */
  | { uuid: string; outcome: 'down'; reasons: string[]; why?: Why; final?: boolean };

export interface Placement {
  placed: Placed[];
  /** The planner's full result. Undefined if the planner was not needed. */
  plan?: Plan | undefined;
}

/**
 * Has the planner place all VMs of the round in phase `to-plan` on the hosts that answered. VMs that already
 * have a host keep it and count towards its load.
 */
export function placeByPlan(
  vms: readonly RoundVm[],
  surveyed: Surveyed,
  policy: Policy,
  failed: readonly string[],
): Placement {
  // Silent hosts are passed on too. The planner cannot use them, and its refusals say so.
  const { hosts, vms: running } = fromSurveys(surveyed.surveys, surveyed.silent);
  const inRound = new Map(vms.map((vm) => [vm.uuid, vm]));
  const alive = new Set(hosts.map(({ name }) => name));
  const others = running.filter(({ uuid }) => !inRound.has(uuid));
  const seen = new Map(running.map((vm) => [vm.uuid, vm]));
  const trialsOfVm = trialsOf(surveyed.surveys);
  const roundVms = vms.flatMap((vm): PlanVm[] => {
    if (vm.phase === 'to-plan') {
      const planVm = candidate(vm, failed, trialsOfVm(vm.uuid, vm.figures.replicated));
      return [vm.figures.replicated === true ? tiedToReplica(planVm, surveyed.surveys) : planVm];
    }
    const there = seen.get(vm.uuid);
    if (there !== undefined) return [there];
    if (vm.host === undefined || !alive.has(vm.host)) return [];
    // The VM ran before the hosts were asked, and no longer does. So it was shut down, and needs no room.
    if (runsSomewhere(vm) && surveyed.at - (vm.upSince ?? 0) > surveyMs) return [];
    // The survey does not show the VM, but it may be about to run on its host, so its room there is taken.
    const takesRoom = ['planned', 'starting', 'running', 'elsewhere', 'to-check'].includes(vm.phase);
    const { devices } = trialsOfVm(vm.uuid);
    const taken = devices === undefined ? {} : { devices };
    return takesRoom ? [{ ...candidate(vm, failed), ...taken, host: vm.host, starting: true }] : [];
  });
  const made = plan({ hosts, vms: [...others, ...roundVms], policy, failed });
  return {
    placed: made.vms
      .map(placedOf)
      .map((one) => (inRound.get(one.uuid)?.figures.replicated === true ? withReplica(one, surveyed) : one)),
    plan: made,
  };
}

/** Describes a VM of the round as the planner needs it. */
function candidate(vm: RoundVm, failed: readonly string[], trials?: TrialsOfVm): PlanVm {
  const [home] = vm.homes;
  const { memory, vcpus, cpuPercent, unprotected, unfit } = vm.figures;
  return {
    uuid: vm.uuid,
    name: vm.name,
    // The planner places the VMs of failed hosts, and those whose host is null.
    host: failed.includes(home) ? home : null,
    memory,
    vcpus,
    cpuPercent,
    unprotected,
    excludedHosts: [
      ...vm.excluded,
      // These hosts lack something that the VM needs.
      ...(unfit ?? []),
      // A failed trial excludes a host only until the VM is tried again, because the host may have been fixed
      // since the trial. So a VM that stays down because of a failed trial gets a real start at the next try.
      ...(vm.retry === undefined ? (trials?.excludedHosts ?? []) : []),
    ],
    ...(trials === undefined || trials.provedHosts.length === 0 ? {} : { provedHosts: trials.provedHosts }),
    // The next try ignores the VM's devices too, because a device may have become free since.
    ...(trials?.devices === undefined || vm.retry !== undefined ? {} : { devices: trials.devices }),
  };
}

const makeRoom =
  'Make room or add a host, and it starts by itself. Or choose a host for it with “Start on…”.';
const remedies: Record<PlannedStaysDown['cause'], string> = {
  rule: 'If it should run all the same, choose a host for it with “Start on…”.',
  unprotected: 'Start its own host again, or restore the VM from a backup.',
  'no-host': makeRoom,
  undecided: makeRoom,
};

function placedOf(vm: Plan['vms'][number]): Placed {
  const refusals = vm.refused.map(refusalText);
  if (vm.outcome === 'stays-down') {
    const final = vm.cause === 'rule' || vm.cause === 'unprotected';
    const reasons = [staysDownText(vm), ...refusals];
    const cause = [staysDownText(vm), ...refusals.map((text) => `${text.replace(/\.$/, '')}.`)].join(' ');
    return { uuid: vm.uuid, outcome: 'down', reasons, why: { cause, remedy: remedies[vm.cause] }, final };
  }
  const over = overCpuText(vm);
  const reasons = [...(over === null ? [] : [`It starts ${over}.`]), ...yieldedTexts(vm), ...refusals];
  return { uuid: vm.uuid, outcome: 'start', host: vm.host, position: vm.position, reasons };
}

/**
 * Replaces the remedy of a replicated VM that stays down because it has no replica, or because its best
 * replica has an obstacle.
 */
function withReplica(placed: Placed, { surveys }: Surveyed): Placed {
  const best = bestReplica(placed.uuid, surveys);
  const hasUsableReplica = best !== undefined && best.obstacle === undefined;
  if (placed.outcome === 'start' || placed.why === undefined || placed.final === true || hasUsableReplica)
    return placed;
  const remedy =
    best === undefined
      ? 'Bring its own host or its replica back. Or start it from old disks or a backup: "vmcl replica states" lists them.'
      : acceptLossOn(best.host);
  return { ...placed, why: { ...placed.why, remedy } };
}

/** Everything that decides where VMs are placed, apart from the VMs themselves. */
export interface PlaceView {
  surveyed: Surveyed;
  policy: Policy;
  /** Hosts whose VMs are being placed, and that are down. */
  failed: readonly string[];
  /** Hosts whose VMs are being placed, and that are up. */
  up: readonly string[];
  /** Monotonic time. */
  now: number;
}
