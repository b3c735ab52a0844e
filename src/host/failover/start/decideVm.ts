import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { recheckOnly, requestRetry } from '../../cluster/run-files/retries.ts';
import type { Host } from '../../host.ts';
import { leaveOff } from '../../protection/sync/run-record/changeWanted.ts';
import { lastSeenVms, listAsOff } from '../../wanted/vmLists.ts';
import { wantedOn } from '../../wanted/wanted.ts';

/** The VMs with this name or UUID that should run, according to the quorum disks that are mounted here. */
export async function wantedVms(
  host: Host,
  { vm }: DispatchCallParams<'vm.wanted'>,
): Promise<DispatchCallResult<'vm.wanted'>> {
  const vms: DispatchCallResult<'vm.wanted'>['vms'] = [];
  for (const { home } of await host.quorumDisks.mounted()) {
    const disk = await diskOf(host, home);
    if (disk === undefined) continue;
    for (const { uuid, name } of (await wantedOn(host, disk)).vms)
      if (name === vm || uuid === vm.toLowerCase()) vms.push({ uuid, name, home });
  }
  return { vms };
}

/**
 * Records an admin's decision about a VM that should run and is down. Takes effect on the host that has
 * mounted the quorum disk with that VM.
 */
export async function decideVm(
  host: Host,
  { uuid, what }: DispatchCallParams<'vm.decide'>,
): Promise<DispatchCallResult<'vm.decide'>> {
  // The other decision is to try the VM again. `known` tells the caller that the VM is wanted on a disk here.
  if (what !== 'leave-off') {
    const known = await isWanted(host, uuid);
    if (known) await requestRetry(host, uuid);
    return { known };
  }
  // `leaveOff` rejects if too few hosts have stored the decision. This host has it all the same, and a
  // failover here obeys it. So `known` is true in that case, and the steps under `finally` still run.
  let known = true;
  try {
    known = await leaveOff(host, [uuid]);
    return { known };
  } finally {
    // `leaveOff` changes only the lists of hosts whose quorum disks are mounted here. The host that had the
    // VM last may be another one.
    const last = (await lastSeenVms(host)).get(uuid);
    if (last !== undefined) await listAsOff(host, last.host, uuid);
    // `recheckOnly` starts no VM. It makes the process that tries to start the VM see the decision at once.
    if (known) await requestRetry(host, recheckOnly);
  }
}

const isWanted = async (host: Host, uuid: string): Promise<boolean> =>
  (await wantedVms(host, { vm: uuid })).vms.some((vm) => vm.uuid === uuid);
