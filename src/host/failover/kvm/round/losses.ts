import type { Handover } from '../hand-over/handover.ts';
import { explain, type RoundState } from '../model/roundState.ts';
import { homesToHandOver } from '../model/roundVm.ts';
import { free, unplan } from '../plan/apply.ts';
import { hostsInDoubt } from '../plan/check.ts';
import { lookForAbsent } from '../plan/planning.ts';

/*
 * This file handles what a round can lose while it runs: the quorum disk that makes this host the owner of
 * the record, and the hosts to which it has sent VMs.
 */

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
 * Plans VMs again whose new host is gone: VMs that were going to start on a host that is no longer a member,
 * and VMs that ran on a host that has died before they were handed over to its quorum disk. Returns true if a
 * VM that ran was lost, so that the round has something to start again.
 */
export async function replanLost(state: RoundState, handover: Handover): Promise<boolean> {
  const { vms, notes, members, world } = state;
  await abandonStarts(state);
  // `hostsInDoubt` returns the hosts outside the cluster on which VMs run, may start or are planned.
  const nonMembers = hostsInDoubt(vms, new Set(members));
  if (nonMembers.length === 0) return false;
  const { empty: confirmedEmpty } = await lookForAbsent(state, vms);
  let hasLostRunningVm = false;
  for (const vm of vms) {
    const { host, phase } = vm;
    if (host === undefined || !nonMembers.includes(host)) continue;
    if (phase === 'planned') {
      // The VM is planned anew. If it has an open start on that host, it is first looked for there.
      unplan(world.log, vm, { since: world.clock.elapsed(), patientMs: 0 });
      continue;
    }
    // A VM that ran there starts anew only once its host is confirmed to run nothing. If the VM was
    // handed over already, the failover of that host starts it.
    const isLostBeforeHandover = confirmedEmpty.has(host) && homesToHandOver(vm).length > 0;
    if (!isLostBeforeHandover) continue;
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
