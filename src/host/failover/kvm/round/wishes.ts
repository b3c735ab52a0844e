import { recheckOnly } from '../../../cluster/run-files/retries.ts';
import { setPhase } from '../model/phase.ts';
import type { RoundState } from '../model/roundState.ts';
import type { RoundVm } from '../model/roundVm.ts';

/** True if the VM does not run and could be started. Whatever keeps it down, an admin may want it to run. */
const mayBeWanted = ({ phase, definition, released }: RoundVm): boolean =>
  definition !== undefined &&
  released !== true &&
  (phase === 'down' || phase === 'not-wanted' || phase === 'to-plan');

/**
 * Takes the admins' requests for VMs that are down. These VMs are tried again now, whatever happened to them
 * before, and first on the host that the admin chose. True if there was any request.
 */
export async function takeAdminRequests({ world, vms }: RoundState): Promise<boolean> {
  const able = vms.filter(mayBeWanted);
  if (able.length === 0) return false;
  const asked = await world.takeRetries([recheckOnly, ...able.map(({ uuid }) => uuid)]);
  for (const vm of able) {
    const on = asked.get(vm.uuid);
    if (on === undefined) continue;
    vm.forgivenAt = world.clock.now();
    vm.deaths = [];
    vm.ends = [];
    delete vm.heldBack;
    if (on === '') delete vm.chosen;
    else vm.chosen = on;
    if (vm.phase === 'to-plan') continue;
    setPhase(world.log, vm, 'down', 'an admin asked to try it again');
    const elapsed = world.clock.elapsed();
    vm.retry = { since: vm.retry?.since ?? elapsed, at: elapsed };
  }
  return asked.size > 0;
}

/** True if there are requests of admins for these VMs that no failover has taken yet. Never rejects. */
export async function hasAdminRequest({ world, vms }: RoundState): Promise<boolean> {
  const pending = await world.pendingRetries();
  return pending.length > 0 && vms.some((vm) => mayBeWanted(vm) && pending.includes(vm.uuid));
}
