import { refusalText } from '../../../../contract/cluster/planText.ts';
import { placedByHand } from '../../../../planner/byHand.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { type Placed, type PlaceView, placeByPlan } from './placeByPlan.ts';

/**
 * Returns why the VM cannot start on this host even if an admin chooses it, worded to follow the host's name
 * and a colon. Undefined if it can start there. Pure.
 */
export function obstacleOn(
  vm: RoundVm,
  host: string,
  inRound: readonly RoundVm[],
  { surveyed, policy, failed }: PlaceView,
): string | undefined {
  const surveyOfHost = failed.includes(host) ? undefined : surveyed.surveys.find((one) => one.host === host);
  if (surveyOfHost === undefined)
    return (
      surveyed.silent.find((one) => one.host === host)?.unavailable ?? 'it is not a member of the cluster'
    );
  const others = inRound.filter(({ uuid, phase }) => uuid !== vm.uuid && phase !== 'to-plan');
  // A failed trial must not overrule an admin. `placeByPlan` ignores trials if `retry` is set, whatever its
  // times.
  const candidate: RoundVm = { ...vm, phase: 'to-plan', retry: vm.retry ?? { since: 0, at: 0 } };
  // `placedByHand` allows only this host, and lifts the thresholds and rules.
  const { placed, plan } = placeByPlan(
    [...others, candidate],
    surveyed,
    placedByHand(policy, [vm.uuid], host),
    failed,
  );
  if (placed.some((one) => one.uuid === vm.uuid && one.outcome === 'start')) return undefined;
  const made = plan?.vms.find(({ uuid }) => uuid === vm.uuid);
  const refused = made?.refused.find((one) => one.host === host);
  // The text begins with the host's name, a colon and a space, which are cut off.
  if (refused !== undefined) return refusalText(refused).slice(host.length + 2);
  return made?.outcome === 'stays-down' && made.detail !== undefined ? made.detail : 'it cannot take the VM';
}

/**
 * Places VMs on the hosts that admins chose for them. If the chosen host cannot take a VM, the VM is left for
 * the planner, and `reasons` says why, by the VM's UUID. Pure.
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
