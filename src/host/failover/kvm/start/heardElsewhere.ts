import { type Heard, placeText } from '../../../../contract/cluster/heartbeats.ts';
import { vmMark } from '../../../util/vmMark.ts';
import { tryLater } from '../model/again.ts';
import { setPhase } from '../model/phase.ts';
import { changed, explain, type RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { mayRunOn } from '../model/why.ts';

/**
 * The last check before a start: leaves down each VM that may be running according to a heartbeat, and
 * returns the others. A host that did not answer the survey may still name the VM in its heartbeat, and the
 * heartbeat of a failed host may have come back since the failover began.
 */
export function leaveDownIfHeard(state: RoundState, due: readonly RoundVm[]): { startable: RoundVm[] } {
  const { heard, surveyed, members, back } = state;
  // If a host has answered the survey, its answer counts instead of its heartbeat.
  const heartbeats = heard.filter(
    (beat) => beat.state === 'beating' && surveyed?.hosts.has(beat.host) !== true,
  );
  // `back` has the failed hosts that are members again.
  const isOutsideCluster = (host: string): boolean => !members.includes(host) && !back.includes(host);
  const mayRun = (vm: RoundVm, { host, last: lastBeat }: Heard): boolean => {
    // A heartbeat names a VM by its mark, a short hash of the UUID.
    if (lastBeat?.marks?.includes(vmMark(vm.uuid)) === true) return true;
    // A home of the VM that is outside the cluster may also run it if its heartbeat counts any VM at all.
    return vm.homes.includes(host) && isOutsideCluster(host) && (lastBeat?.vms ?? 0) > 0;
  };
  const startable: RoundVm[] = [];
  for (const vm of due) {
    const by = heartbeats.find((beat) => beat.host !== vm.host && mayRun(vm, beat));
    if (by === undefined) startable.push(vm);
    else leaveDown(state, vm, by);
  }
  return { startable };
}

/** Leaves the VM down until its next try, because the host with this heartbeat may be running it. */
function leaveDown(state: RoundState, vm: RoundVm, by: Heard): void {
  const { world } = state;
  vm.why = mayRunOn(by.host, `By its heartbeat ${placeText(by)}, ${by.host} is alive and may be running it.`);
  explain(vm, vm.why.cause);
  setPhase(world.log, vm, 'down', vm.why.cause);
  vm.mayComeUpOn = by.host;
  tryLater(vm, world.clock.elapsed());
  changed(state);
}
