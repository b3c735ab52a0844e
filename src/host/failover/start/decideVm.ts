import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { recheckOnly, requestRetry } from '../../cluster/run-files/retries.ts';
import type { Host } from '../../host.ts';
import { leaveOff } from '../../protection/sync/run-record/changeWanted.ts';
import { lastSeenVms, listAsOff } from '../../wanted/vmLists.ts';
import { wantedOn } from '../../wanted/wanted.ts';
import { noteLeftOff } from './noteLeftOff.ts';

/*
 * When a VM should run but is down, an admin can have it tried again, or leave it off. This file answers the
 * two calls for that: `vm.wanted` finds the VM, and `vm.decide` records the decision.
 */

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
 * mounted the quorum disk with that VM. `known` tells the caller whether this host is that host.
 */
export async function decideVm(
  host: Host,
  { uuid, what }: DispatchCallParams<'vm.decide'>,
): Promise<DispatchCallResult<'vm.decide'>> {
  return { known: what === 'leave-off' ? await leaveVmOff(host, uuid) : await retryVm(host, uuid) };
}

/** Has the VM tried again. False if no quorum disk that is mounted here wants the VM. */
async function retryVm(host: Host, uuid: string): Promise<boolean> {
  const isWanted = (await wantedVms(host, { vm: uuid })).vms.some((vm) => vm.uuid === uuid);
  if (isWanted) await requestRetry(host, uuid);
  return isWanted;
}

/** Records that the VM stays off. False if no quorum disk that is mounted here wanted the VM. */
async function leaveVmOff(host: Host, uuid: string): Promise<boolean> {
  const wasWanted = await leaveOff(host, [uuid]).catch(async (error: unknown) => {
    // `leaveOff` rejects if too few hosts have stored the decision. This host has the decision all the same,
    // and a failover here obeys it. So the remaining steps are done before the error is passed on.
    await listAsOffAtLastHost(host, uuid);
    await requestRecheck(host);
    throw error;
  });
  await listAsOffAtLastHost(host, uuid);
  if (!wasWanted) return false;
  await requestRecheck(host);
  await noteLeftOff(host, uuid);
  return true;
}

/**
 * Marks the VM as off in the stored list of the host that had it last. `leaveOff` may have missed that list,
 * because it changes the lists only of hosts whose quorum disks are mounted here.
 */
async function listAsOffAtLastHost(host: Host, uuid: string): Promise<void> {
  const last = (await lastSeenVms(host)).get(uuid);
  if (last !== undefined) await listAsOff(host, last.host, uuid);
}

/** Makes the process that tries to start the VM see the decision at once. The request starts no VM. */
const requestRecheck = (host: Host): Promise<void> => requestRetry(host, recheckOnly);
