import { recheckOnly } from '../../../cluster/run-files/retries.ts';
import { setPhase } from '../model/phase.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/*
 * An admin can ask that a VM which is down is tried again, and can choose a host for it. Such a request waits
 * on this host until a round takes it with the functions of this file.
 */

/**
 * True if the VM does not run and could be started. Whatever keeps it down, an admin may want it to run. A VM
 * is `released` if its quorum disk has moved to another host, which is responsible for it now.
 */
const mayBeWanted = ({ phase, definition, released }: RoundVm): boolean =>
  definition !== undefined &&
  released !== true &&
  (phase === 'down' || phase === 'not-wanted' || phase === 'to-plan');

/**
 * Takes the admins' requests for VMs that are down. These VMs are tried again now, whatever happened to them
 * before, and first on the host that the admin chose. True if there was any request.
 */
export async function takeAdminRequests({ world, vms }: RoundState): Promise<boolean> {
  const candidates = vms.filter(mayBeWanted);
  if (candidates.length === 0) return false;
  // `recheckOnly` takes the place of a UUID in a request that only asks to check which VMs should still run.
  const requests = await world.takeRetries([recheckOnly, ...candidates.map(({ uuid }) => uuid)]);
  for (const vm of candidates) {
    const chosenHost = requests.get(vm.uuid);
    if (chosenHost === undefined) continue;
    // The deaths of hosts and the crashes (`ends`) that were held against the VM no longer count.
    vm.forgivenAt = world.clock.now();
    vm.deaths = [];
    vm.ends = [];
    delete vm.heldBack;
    // The host is empty if the admin has chosen none.
    if (chosenHost === '') delete vm.chosen;
    else vm.chosen = chosenHost;
    // A VM that is about to be planned needs nothing else. Any other VM gets a retry that is due now.
    if (vm.phase === 'to-plan') continue;
    setPhase(world.log, vm, 'down', 'an admin asked to try it again');
    const elapsed = world.clock.elapsed();
    vm.retry = { since: vm.retry?.since ?? elapsed, at: elapsed };
  }
  return requests.size > 0;
}

/** True if there are requests of admins for these VMs that no failover has taken yet. Never rejects. */
export async function hasAdminRequest({ world, vms }: RoundState): Promise<boolean> {
  const pending = await world.pendingRetries();
  return pending.length > 0 && vms.some((vm) => mayBeWanted(vm) && pending.includes(vm.uuid));
}
