import { outdatedDefinition } from '../../../../contract/vm/startOutcome.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { placeChosen } from './choice.ts';
import { type Placed, type Placement, type PlaceView, placeByPlan } from './placeByPlan.ts';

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
  return (
    now - retry.since >= homeFirstMs || attempts.some(({ reason }) => reason?.startsWith(outdatedDefinition))
  );
}

/**
 * Places the VMs in phase `to-plan`, without changing them. A VM for which an admin chose a host gets that
 * host, if the host can take it. A VM whose home is up starts there, as it did before; thresholds and rules
 * about other hosts do not apply. The planner places all others.
 */
export function place(vms: readonly RoundVm[], view: PlaceView): Placement {
  const { placed: chosen, reasons } = placeChosen(vms, view);
  const hosts = new Map(chosen.flatMap((one) => (one.outcome === 'start' ? [[one.uuid, one.host]] : [])));
  // The VMs with a chosen host count as planned there, so that they take up room.
  const inRound = vms.map((vm): RoundVm => {
    const host = hosts.get(vm.uuid);
    return host === undefined ? vm : { ...vm, phase: 'planned', host };
  });
  const { placed, ...rest } = placeOthers(inRound, view);
  const explained = placed.map((one) => {
    const reason = reasons.get(one.uuid);
    return reason === undefined ? one : { ...one, reasons: [reason, ...one.reasons] };
  });
  return { ...rest, placed: [...chosen, ...explained] };
}

/** Places the VMs without an admin's choice: on their home if it is up, and otherwise by the planner. */
function placeOthers(vms: readonly RoundVm[], { surveyed, policy, failed, up, now }: PlaceView): Placement {
  const atHome = new Map<string, Placed>();
  const inRound = vms.map((vm, index): RoundVm => {
    const home = vm.homes.find((host) => up.includes(host));
    if (vm.phase !== 'to-plan' || home === undefined) return vm;
    const { uuid } = vm;
    const failedThere = vm.excluded.find(({ host }) => host === home);
    if (failedThere === undefined) {
      const reasons = [`It ran on ${home} before.`];
      atHome.set(uuid, { uuid, outcome: 'start', host: home, position: index + 1, reasons });
      return { ...vm, phase: 'planned', host: home };
    }
    if (mayLeaveHome(vm, now)) return vm;
    atHome.set(uuid, { uuid, outcome: 'down', reasons: [`${home}: ${failedThere.reason}`] });
    return { ...vm, phase: 'down' };
  });
  if (inRound.every(({ phase }) => phase !== 'to-plan')) return { placed: [...atHome.values()] };
  const { placed, plan: made } = placeByPlan(inRound, surveyed, policy, failed);
  const withHomeUp = new Set(
    vms.filter(({ homes }) => homes.some((home) => up.includes(home))).map(({ uuid }) => uuid),
  );
  return {
    placed: [
      ...atHome.values(),
      // A VM whose home is up is tried there again, even if all other hosts are ruled out for good.
      ...placed.map((one) =>
        one.outcome === 'down' && withHomeUp.has(one.uuid) ? { ...one, final: false } : one,
      ),
    ],
    plan: made,
  };
}
