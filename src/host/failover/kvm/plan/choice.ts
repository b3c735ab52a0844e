import type { Refusal } from '../../../../contract/cluster/plan.ts';
import { refusalText } from '../../../../contract/cluster/planText.ts';
import { placedByHand } from '../../../../planner/byHand.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { type Placed, type PlaceView, placeByPlan } from './placeByPlan.ts';

/*
 * An admin can choose the host on which a VM starts. The choice overrules the policy's thresholds and rules,
 * but the host must still be able to run the VM. This file checks and places such choices, and changes no VM.
 */

/**
 * Returns why the VM cannot start on this host even if an admin chooses the host, or undefined if it can
 * start there. The text is worded to follow the host's name and a colon. `inRound` has the VMs of the round,
 * since those that already have a host take up room.
 */
export function obstacleOn(
  vm: RoundVm,
  host: string,
  inRound: readonly RoundVm[],
  { surveyed, policy, failed }: PlaceView,
): string | undefined {
  const isAvailable = !failed.includes(host) && surveyed.surveys.some((one) => one.host === host);
  if (!isAvailable) {
    const whySilent = surveyed.silent.find((one) => one.host === host)?.unavailable;
    return whySilent ?? 'it is not a member of the cluster';
  }
  const others = inRound.filter(({ uuid, phase }) => uuid !== vm.uuid && phase !== 'to-plan');
  // A failed trial must not overrule an admin. `placeByPlan` ignores failed trials for a VM that is being
  // retried, so the candidate gets a `retry`. Its times do not matter.
  const candidate: RoundVm = { ...vm, phase: 'to-plan', retry: vm.retry ?? { since: 0, at: 0 } };
  // `placedByHand` allows only this host, and lifts the thresholds and rules.
  const { placed, plan } = placeByPlan(
    [...others, candidate],
    surveyed,
    placedByHand(policy, [vm.uuid], host),
    failed,
  );
  if (placed.some((one) => one.uuid === vm.uuid && one.outcome === 'start')) return undefined;
  const decision = plan?.vms.find(({ uuid }) => uuid === vm.uuid);
  const refusal = decision?.refused.find((one) => one.host === host);
  if (refusal !== undefined) return refusalWithoutHost(refusal);
  const detail = decision?.outcome === 'stays-down' ? decision.detail : undefined;
  return detail ?? 'it cannot take the VM';
}

/** Says why the planner refused a host, without the host's name with which `refusalText` begins. */
export const refusalWithoutHost = (refusal: Refusal): string =>
  refusalText(refusal).slice(`${refusal.host}: `.length);

/**
 * Places VMs on the hosts that admins chose for them. If the chosen host cannot take a VM, the VM is not in
 * `placed`, and `reasons` says why, by the VM's UUID.
 */
export function placeChosen(
  vms: readonly RoundVm[],
  view: PlaceView,
): { placed: Placed[]; reasons: Map<string, string> } {
  const placed: Placed[] = [];
  const reasons = new Map<string, string>();
  const inRound = [...vms];
  for (const [index, vm] of inRound.entries()) {
    const { uuid, chosen: host } = vm;
    if (vm.phase !== 'to-plan' || host === undefined) continue;
    const failedStart = vm.excluded.find((one) => one.host === host)?.reason;
    const obstacle = failedStart ?? obstacleOn(vm, host, inRound, view);
    if (obstacle !== undefined) {
      reasons.set(uuid, `An admin chose ${host}, which cannot take it: ${obstacle}.`);
      continue;
    }
    placed.push({ uuid, outcome: 'start', host, position: 1, reasons: [`An admin chose ${host}.`] });
    // The resources that this VM takes there are no longer free for the next VMs.
    inRound[index] = { ...vm, phase: 'planned', host };
  }
  return { placed, reasons };
}
