import type { Handover } from '../hand-over/handover.ts';
import { explain, type RoundState } from '../model/roundState.ts';
import { homesToHandOver } from '../model/roundVm.ts';
import { free, unplan } from '../plan/apply.ts';
import { hostsInDoubt } from '../plan/check.ts';
import { lookForAbsent } from '../plan/planning.ts';

/**
 * True if the quorum disk of the first home moved to another host before the failover ended. The host that
 * has that disk continues the failover's record, so this host needs a new record for the remaining homes.
 */
export const isRecordElsewhere = ({ losses, notes }: RoundState): boolean => {
  // `losses` has the homes in the order in which they joined the round.
  const [first] = losses.keys();
  return first === undefined || (!notes.disks.has(first) && !notes.hasEndedFor(first));
};

/**
 * Plans VMs again whose new host is gone. That applies to VMs that were going to start on a host that is no
 * longer a member. It also applies to VMs that ran on a host that has died before they were handed over to
 * its quorum disk. True if there were any of the second kind.
 */
export async function replanLost(state: RoundState, handover: Handover): Promise<boolean> {
  const { vms, notes, members, world } = state;
  await abandonStarts(state);
  // These hosts are not members, and VMs of the round run, may start or are planned there.
  const nonMembers = hostsInDoubt(vms, new Set(members));
  if (nonMembers.length === 0) return false;
  const { empty: runNothing } = await lookForAbsent(state, vms);
  let hasLostRunningVm = false;
  for (const vm of vms) {
    const { host, phase } = vm;
    if (host === undefined || !nonMembers.includes(host)) continue;
    // A VM that was planned for a host which has left is checked against the next survey, and planned anew.
    // No start was sent to that host, so the check need not wait for one to show (`patientMs` is 0).
    if (phase === 'planned') unplan(world.log, vm, { since: world.clock.elapsed(), patientMs: 0 });
    // A VM that ran there starts anew only once its host is confirmed to run nothing. If it was handed over
    // already, the failover of that host starts it.
    if (!runNothing.has(host) || homesToHandOver(vm).length === 0) continue;
    hasLostRunningVm = true;
    handover.forget(vm);
    explain(vm, `${host} died before it was handed over to it.`);
    await notes.write(vm.homes, { what: 'lost', uuid: vm.uuid, host, reason: `${host} is down.` });
    free(world.log, vm, `${host} died before the handover`);
  }
  return hasLostRunningVm;
}

/** Stops waiting for starts on hosts that have been fenced. They would not answer before the timeout. */
async function abandonStarts({ vms, starts, members, world }: RoundState): Promise<void> {
  for (const { uuid, host, phase } of vms) {
    if (phase !== 'starting' || host === undefined || members.includes(host)) continue;
    if ((await world.engine.lossOf(host)).state === 'fenced') starts.get(uuid)?.abort();
  }
}
