import type { Why } from '../../../../contract/cluster/failover.ts';
import type { Plan, PlannedStaysDown } from '../../../../contract/cluster/plan.ts';
import {
  overCpuText,
  overcommitAdvice,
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

/*
 * This file connects a round to the planner in src/planner. `placeByPlan` describes the hosts and the VMs as
 * the planner needs them, and turns the plan into one `Placed` per VM, with texts for the admin. It changes
 * no VM, so it also serves to ask what would happen, as for a fire drill or an admin's choice of a host.
 */

/**
 * A survey takes less time than this. So a VM that was up this long before a survey ended must show in it,
 * unless it has stopped.
 */
const surveyMs = 30_000;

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
  const plannerHosts = new Set(hosts.map(({ name }) => name));
  const runningByUuid = new Map(running.map((vm) => [vm.uuid, vm]));
  const trialsOfVm = trialsOf(surveyed.surveys);

  /** Describes a VM of the round to the planner. Returns undefined if the VM needs no room on any host. */
  function planVmOf(vm: RoundVm): PlanVm | undefined {
    if (vm.phase === 'to-plan') {
      const planVm = candidate(vm, failed, trialsOfVm(vm.uuid, vm.figures.replicated));
      return isReplicated(vm) ? tiedToReplica(planVm, surveyed.surveys) : planVm;
    }
    const shown = runningByUuid.get(vm.uuid);
    if (shown !== undefined) return shown;
    // No survey shows the VM. It takes room all the same if it may be about to run on one of the hosts.
    const { host } = vm;
    const takesRoom = host !== undefined && plannerHosts.has(host) && mayRunUnseen(vm, surveyed);
    if (!takesRoom) return undefined;
    const { devices } = trialsOfVm(vm.uuid);
    const planVm = { ...candidate(vm, failed), host, starting: true };
    return devices === undefined ? planVm : { ...planVm, devices };
  }

  const otherVms = running.filter(({ uuid }) => !inRound.has(uuid));
  const roundVms = vms.map(planVmOf).filter((vm) => vm !== undefined);
  const newPlan = plan({ hosts, vms: [...otherVms, ...roundVms], policy, failed });
  const placed = newPlan.vms
    .map(placedOf)
    .map((one) => (isReplicated(inRound.get(one.uuid)) ? withReplicaRemedy(one, surveyed) : one));
  return { placed, plan: newPlan };
}

const isReplicated = (vm: RoundVm | undefined): boolean => vm?.figures.replicated === true;

/** True if a VM that the survey does not show may be about to run on its host, and so takes room there. */
function mayRunUnseen(vm: RoundVm, surveyed: Surveyed): boolean {
  // A VM that ran before the hosts were asked, and that no host shows, was shut down.
  const hasStopped = runsSomewhere(vm) && surveyed.at - (vm.upSince ?? 0) > surveyMs;
  return !hasStopped && ['planned', 'starting', 'running', 'elsewhere', 'to-check'].includes(vm.phase);
}

/** Describes a VM of the round as one that needs a host. `trials` has the results of its trials. */
function candidate(vm: RoundVm, failed: readonly string[], trials?: TrialsOfVm): PlanVm {
  const [home] = vm.homes;
  const { memory, vcpus, cpuPercent, unprotected, unfit } = vm.figures;
  // Failed trials and the VM's devices limit only the first try, because a host may have been fixed or a
  // device may have become free since. So a VM that they kept down gets a real start at its next try.
  const isFirstTry = vm.retry === undefined;
  const limits = isFirstTry ? trials : undefined;
  const planVm: PlanVm = {
    uuid: vm.uuid,
    name: vm.name,
    // The planner places the VMs of failed hosts, and the VMs whose host is null.
    host: failed.includes(home) ? home : null,
    memory,
    vcpus,
    cpuPercent,
    unprotected,
    // The `unfit` hosts lack something that the VM needs.
    excludedHosts: [...vm.excluded, ...(unfit ?? []), ...(limits?.excludedHosts ?? [])],
  };
  if (trials !== undefined && trials.provedHosts.length > 0) planVm.provedHosts = trials.provedHosts;
  if (limits?.devices !== undefined) planVm.devices = limits.devices;
  return planVm;
}

const makeRoom =
  'Make room or add a host, and it starts by itself. Or choose a host for it with “Start on…”.';
/** What the admin can do, by the planner's cause for leaving a VM down. */
const remedies: Record<PlannedStaysDown['cause'], string> = {
  rule: 'If it should run all the same, choose a host for it with “Start on…”.',
  unprotected: 'Start its own host again, or restore the VM from a backup.',
  'no-host': makeRoom,
  undecided: makeRoom,
};

/** Puts the planner's decision about one VM into words. A refusal says why one host did not get the VM. */
function placedOf(vm: Plan['vms'][number]): Placed {
  const refusals = vm.refused.map(refusalText);
  if (vm.outcome === 'stays-down') {
    const final = vm.cause === 'rule' || vm.cause === 'unprotected';
    const reasons = [staysDownText(vm), ...refusals];
    const cause = [staysDownText(vm), ...refusals.map((text) => `${text.replace(/\.$/, '')}.`)].join(' ');
    const remedy = remedies[vm.cause] + overcommitAdvice([vm]);
    return { uuid: vm.uuid, outcome: 'down', reasons, why: { cause, remedy }, final };
  }
  const overCpu = overCpuText(vm);
  const cpuWarnings = overCpu === null ? [] : [`It starts ${overCpu}.`];
  const reasons = [...cpuWarnings, ...yieldedTexts(vm), ...refusals];
  return { uuid: vm.uuid, outcome: 'start', host: vm.host, position: vm.position, reasons };
}

/**
 * Replaces the remedy of a replicated VM that stays down because it has no replica, or because its best
 * replica has an obstacle.
 */
function withReplicaRemedy(placed: Placed, { surveys }: Surveyed): Placed {
  const best = bestReplica(placed.uuid, surveys);
  if (placed.outcome === 'start' || placed.why === undefined) return placed;
  const hasUsableReplica = best !== undefined && best.obstacle === undefined;
  if (placed.final === true || hasUsableReplica) return placed;
  const remedy =
    best === undefined
      ? 'Bring its own host or its replica back. Or start it from old disks or a backup: "vmcl replica states" lists them.'
      : acceptLossOn(best.host);
  return { ...placed, why: { ...placed.why, remedy } };
}
