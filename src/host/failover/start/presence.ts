import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Host } from '../../host.ts';
import { type VmRecord } from '../../ports/hypervisor.ts';
import { reasonToKeepArriving } from './arriving.ts';
import { prepareMs } from './limits.ts';

/**
 * Whether a VM is on this host before its start. `arriving` means that another host is migrating the VM here,
 * or may be, so the VM is not confirmed to be off.
 */
type Presence = { state: 'active' | 'off' } | { state: 'arriving'; reason: string };

/**
 * Finds out whether the VM is active here, according to the hypervisor or because it has a process. Rejects
 * if the hypervisor does not answer and there is no process.
 */
export async function presenceHere(host: Host, uuid: string): Promise<Presence> {
  const { hypervisor, clock } = host;
  const message = 'libvirt does not answer on this host.';
  const listed = withTimeout(hypervisor.vms(), prepareMs, { clock, message });
  // This only prevents an unhandled rejection while we look for the process. The error is handled below.
  listed.catch(() => undefined);
  const hasProcess = (await hypervisor.processes()).includes(uuid);
  let vm: VmRecord | undefined;
  try {
    vm = (await listed).find((each) => each.uuid === uuid);
  } catch (error) {
    if (hasProcess) return { state: 'active' };
    throw error;
  }
  if (vm?.incoming === true) return await settleIncoming(host, vm);
  return hasProcess ? { state: 'active' } : presenceOf(vm);
}

const presenceOf = (vm: VmRecord | undefined): Presence => ({
  state: vm !== undefined && isActive(vm.state) ? 'active' : 'off',
});

/**
 * Handles a VM that the hypervisor is receiving by live migration. If no host can be sending the VM, it is
 * destroyed, so that it can start afresh.
 */
async function settleIncoming(host: Host, { uuid, name }: VmRecord): Promise<Presence> {
  const reason = await reasonToKeepArriving(host, uuid);
  if (reason !== undefined) return { state: 'arriving', reason };
  // The VM may have arrived while the other hosts were asked.
  const latest = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (latest?.incoming !== true) return presenceOf(latest);
  host.log.warn({ vm: name }, 'dropping an incoming VM, so that it can start here');
  await host.hypervisor.destroy(uuid);
  return { state: 'off' };
}
