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
export function withoutHeard(state: RoundState, due: readonly RoundVm[]): RoundVm[] {
  const { world, heard, surveyed, members, back } = state;
  // For a host that has answered the survey, that answer counts instead.
  const beating = heard.filter((one) => one.state === 'beating' && surveyed?.hosts.has(one.host) !== true);
  // `back` has the failed hosts that are members again.
  const isGone = (host: string): boolean => !members.includes(host) && !back.includes(host);
  // A host may run the VM if its `last` heartbeat has the VM's mark, a short hash of its UUID. A home of the
  // VM that is outside the cluster may also run it if its heartbeat counts any VM at all.
  const mayRun = (vm: RoundVm, { host, last }: Heard): boolean =>
    last?.marks?.includes(vmMark(vm.uuid)) === true ||
    (vm.homes.includes(host) && isGone(host) && (last?.vms ?? 0) > 0);
  return due.filter((vm) => {
    const by = beating.find((one) => one.host !== vm.host && mayRun(vm, one));
    if (by === undefined) return true;
    vm.why = mayRunOn(
      by.host,
      `By its heartbeat ${placeText(by)}, ${by.host} is alive and may be running it.`,
    );
    explain(vm, vm.why.cause);
    setPhase(world.log, vm, 'down', vm.why.cause);
    vm.mayComeUpOn = by.host;
    tryLater(vm, world.clock.elapsed());
    changed(state);
    return false;
  });
}
