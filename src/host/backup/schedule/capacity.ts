import { datastoreOf } from '../../../contract/vmware/vmwareState.ts';
import { readVmwareStatus } from '../../cluster/run-files/vmwareStatus.ts';
import { clusterHosts, type Host } from '../../host.ts';
import type { Capacity } from './admission.ts';

/** Asks no other host. */
export async function readCapacity(host: Host): Promise<Capacity> {
  const [{ cores }, { free }, cluster, { keeper }] = await Promise.all([
    host.machine.cpu(),
    host.machine.memory(),
    clusterHosts(host),
    readVmwareStatus(host),
  ]);
  const onVmware = new Map<string, string[]>();
  for (const { name, state } of keeper?.hosts ?? []) {
    if (state === undefined) continue;
    for (const { uuid, vmx } of state.vms)
      onVmware.set(uuid, [...(onVmware.get(uuid) ?? []), name, datastoreOf(state, vmx)?.id ?? name]);
  }
  return { cores, freeMemory: free, hosts: cluster?.hosts.length ?? 1, onVmware };
}
