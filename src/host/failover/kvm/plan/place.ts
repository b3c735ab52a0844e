import { outdatedDefinition } from '../../../../contract/vm/startOutcome.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { placeChosen } from './choice.ts';
import { type Placed, type Placement, type PlaceView, placeByPlan } from './placeByPlan.ts';

/*
 * This file decides on which host each VM of a round starts. `place` tries three ways in turn: the host that
 * an admin chose, the VM's own home if that is up, and the planner. Each step passes on copies of the VMs in
 * which the VMs that it has placed are `planned`, so that they take up room in the next step.
 */

/**
 * How long a VM whose home is up is tried only there. Whatever keeps VMs from starting right after a boot
 * most likely affects all hosts, so leaving home earlier would scatter the VMs for nothing.
 */
const homeFirstMs = 5 * 60_000;

/**
 * True if the VM has been failing to start at home for so long that other hosts are tried as well. A VM whose
 * definition is outdated does not wait that long, because only another host can have the right definition.
 */
export function mayLeaveHome({ phase, retry, attempts }: RoundVm, now: number): boolean {
  // `retry` is set once a try has left the VM down, and `retry.since` is when that first happened.
  if (phase !== 'to-plan' || retry === undefined) return false;
  const hasOutdatedDefinition = attempts.some(({ reason }) => reason?.startsWith(outdatedDefinition));
  return now - retry.since >= homeFirstMs || hasOutdatedDefinition;
}

/** True if the VM was on another host last, and is still here only because it was not handed over. */
export const hasLeftHome = ({ phase, lostFrom, homes }: RoundVm): boolean =>
  phase === 'to-plan' && lostFrom !== undefined && !homes.includes(lostFrom);

/**
 * Places the VMs in phase `to-plan`, without changing them. A VM for which an admin chose a host gets that
 * host, if the host can take it. A VM whose home is up starts there, as it did before; thresholds and rules
 * about other hosts do not apply. The planner places all others.
 */
export function place(vms: readonly RoundVm[], view: PlaceView): Placement {
  const { placed: chosen, reasons: whyNotChosenHost } = placeChosen(vms, view);
  const atHome = placeAtHome(withPlacements(vms, chosen), view);
  const planned = placeRemaining(withPlacements(vms, [...chosen, ...atHome]), view);
  const others = [...atHome, ...planned.placed].map((placed) => {
    const reason = whyNotChosenHost.get(placed.uuid);
    return reason === undefined ? placed : { ...placed, reasons: [reason, ...placed.reasons] };
  });
  return { ...planned, placed: [...chosen, ...others] };
}

/** Returns the VMs as they would be after these placements. The VMs themselves are not changed. */
function withPlacements(vms: readonly RoundVm[], placements: readonly Placed[]): RoundVm[] {
  const byUuid = new Map(placements.map((placed) => [placed.uuid, placed]));
  return vms.map((vm): RoundVm => {
    const placed = byUuid.get(vm.uuid);
    if (placed === undefined) return vm;
    return placed.outcome === 'start'
      ? { ...vm, phase: 'planned', host: placed.host }
      : { ...vm, phase: 'down' };
  });
}

/**
 * Places each VM whose home is up on that home. If its start has failed there in this try, the VM stays down
 * until it `mayLeaveHome`. From then on it is left out of the result, so that the planner places it.
 * So is a VM that `hasLeftHome`, if its home takes no VMs, as in maintenance.
 */
function placeAtHome(vms: readonly RoundVm[], { up, now, surveyed }: PlaceView): Placed[] {
  const placed: Placed[] = [];
  for (const [index, vm] of vms.entries()) {
    const home = vm.homes.find((host) => up.includes(host));
    if (vm.phase !== 'to-plan' || home === undefined) continue;
    const { unavailable, rejoining } = surveyed.surveys.find(({ host }) => host === home) ?? {};
    // A host that starts its own VMs only looks unavailable.
    if (unavailable !== undefined && rejoining !== true && hasLeftHome(vm)) continue;
    const { uuid } = vm;
    const failedThere = vm.excluded.find(({ host }) => host === home);
    if (failedThere === undefined) {
      const reasons = [`It ran on ${home} before.`];
      placed.push({ uuid, outcome: 'start', host: home, position: index + 1, reasons });
    } else if (!mayLeaveHome(vm, now)) {
      placed.push({ uuid, outcome: 'down', reasons: [`${home}: ${failedThere.reason}`] });
    }
  }
  return placed;
}

/** Has the planner place the VMs that still need a host, if there are any. */
function placeRemaining(vms: readonly RoundVm[], { surveyed, policy, failed, up }: PlaceView): Placement {
  if (vms.every(({ phase }) => phase !== 'to-plan')) return { placed: [] };
  const { placed, plan } = placeByPlan(vms, surveyed, policy, failed);
  const withHomeUp = new Set(
    vms.filter(({ homes }) => homes.some((home) => up.includes(home))).map(({ uuid }) => uuid),
  );
  // A VM whose home is up is tried there again, even if all other hosts are ruled out for good.
  const keepRetrying = (one: Placed): Placed =>
    one.outcome === 'down' && withHomeUp.has(one.uuid) ? { ...one, final: false } : one;
  return { placed: placed.map(keepRetrying), plan };
}
