import type { Finding } from '../../contract/finding.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { ownSnapshots } from '../cluster/vmware-access/ownThings.ts';

/** As long as vSphere HA waits at its lowest sensitivity. */
const patienceMs = 2 * minuteMs;

/** By the path of the `.vmx`: since when the Tools send no heartbeat, and whether the guest counts as hung. */
export type SilentGuests = ReadonlyMap<string, { since: number; isHung: boolean }>;

/**
 * ESXi reports a lost heartbeat only of Tools that have run, and none of Tools that were stopped. A VM that is
 * halted by a question or by lost storage has another problem. A backup only puts the verdict off. Pure.
 */
export function nextSilentGuests(
  before: SilentGuests,
  state: VmwareState,
  { prefix, now }: { prefix: string; now: number },
): SilentGuests {
  const hasStorage = (vm: VmwareVm): boolean =>
    [vm.vmx, ...vm.disks.map(({ file }) => file)].every(
      (path) => datastoreOf(state, path)?.accessible !== false,
    );
  return new Map(
    state.vms
      .filter(
        (vm) => vm.heartbeat === 'lost' && vm.power === 'on' && vm.question === undefined && hasStorage(vm),
      )
      .map((vm) => {
        const { since = now, isHung = false } = before.get(vm.vmx) ?? {};
        const isDue = now - since >= patienceMs && ownSnapshots(prefix, vm).length === 0;
        return [vm.vmx, { since, isHung: isHung || isDue }];
      }),
  );
}

export const guestHangs = (host: string, { name }: VmwareVm): Finding => ({
  id: 'vmware-vm-hung',
  severity: 'error',
  host,
  subject: name,
  title: `The guest of ${name} hangs.`,
  cause: `It is powered on, but ${host} has had no heartbeat from its VMware Tools for two minutes or more.`,
  remedy: `Look at its console in the Host Client of ${host}, then force it off and start it.`,
});
