import { isDone, type PowerAction, type VmResult } from '../../contract/vm/vmPower.ts';
import type { Host } from '../host.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { ownDisk } from '../quorum-disk/ownDisk.ts';
import { leaveOff } from '../sync/run-record/changeWanted.ts';
import { noteRunning } from '../sync/run-record/noteRunning.ts';
import { circumstancesOf } from './circumstances.ts';
import { each, type Problems } from './each.ts';
import { noteAction } from './note.ts';
import { notHere, obstacleTo } from './obstacles.ts';
import { resume } from './resume.ts';
import { guestMs, ignored, shutDown } from './shutDown.ts';
import { start } from './start.ts';

const atOnce = 8;

export interface PowerRequest {
  uuids: readonly string[];
  action: PowerAction;
  by?: string | undefined;
}

/**
 * Carries out an admin's action on VMs of this host. Resolves with the result for each. Skips VMs that are
 * already in that state. `signal` is aborted when the caller gives up: a request that arrives late must not
 * switch off VMs that were started since.
 */
export async function powerVms(
  host: Host,
  { uuids, action, by }: PowerRequest,
  signal: AbortSignal,
): Promise<VmResult[]> {
  const circumstances = await circumstancesOf(host, action === 'start' ? uuids : undefined);
  const known = new Map((await host.hypervisor.vms()).map((vm) => [vm.uuid, vm]));
  signal.throwIfAborted();
  const problems: Problems = new Map();
  const due: VmRecord[] = [];
  for (const uuid of new Set(uuids)) {
    const vm = known.get(uuid);
    if (vm !== undefined && isDone(action, vm)) continue;
    const obstacle =
      vm === undefined ? notHere(uuid, circumstances.self) : obstacleTo(action, vm, circumstances);
    if (obstacle !== undefined) problems.set(uuid, obstacle);
    else if (vm !== undefined) due.push(vm);
  }
  for (const [uuid, problem] of await carryOut(host, action, due, signal)) problems.set(uuid, problem);
  const done = due.filter(({ uuid }) => !problems.has(uuid));
  if (action === 'start' && done.length > 0) await keepRunning(host);
  if (action === 'shut-down' || action === 'force-off') await keepOff(host, done);
  await noteAction(host, action, due, problems, by);
  return uuids.map((uuid) => {
    const problem = problems.get(uuid);
    return problem === undefined ? { uuid } : { uuid, problem };
  });
}

async function carryOut(
  host: Host,
  action: PowerAction,
  vms: readonly VmRecord[],
  signal: AbortSignal,
): Promise<Problems> {
  const { hypervisor } = host;
  switch (action) {
    case 'start':
      return await start(host, vms);
    case 'shut-down':
      return await shutDown(host, vms, signal);
    case 'reboot': {
      const problems = await each(vms, vms.length, ({ uuid }) => hypervisor.reboot(uuid, guestMs));
      for (const { uuid, name } of vms)
        if (problems.get(uuid)?.kind === 'timeout') problems.set(uuid, ignored(name, 'reboot'));
      return problems;
    }
    case 'pause':
      return await each(vms, atOnce, ({ uuid }) => hypervisor.pause(uuid));
    case 'resume':
      return await resume(host, vms);
    case 'force-off':
      return await each(vms, atOnce, ({ uuid }) => hypervisor.destroy(uuid));
  }
}

/**
 * Records at once what runs here now. The next sync would do so too, but it waits while VMs are starting. If this host
 * died before, no other one would start the new VMs.
 */
async function keepRunning(host: Host): Promise<void> {
  try {
    await host.exclusively('sync', async () => {
      const disk = await ownDisk(host);
      if (disk !== undefined) await noteRunning(host, disk, await host.hypervisor.vms());
    });
  } catch (error) {
    host.log.warn({ error }, 'that VMs are to run is noted by the next sync');
  }
}

/**
 * Records at once that these VMs should stay off. The next sync would do so too, but if this host died
 * before, another one would start them. Also, if the hypervisor had to kill the process of a VM, it reports a
 * crash, and a VM that crashed is started again.
 */
async function keepOff(host: Host, vms: readonly VmRecord[]): Promise<void> {
  try {
    for (const { uuid } of vms) await leaveOff(host, uuid);
  } catch (error) {
    // If a sync hangs, we do not wait for it again with each VM.
    host.log.warn({ error }, 'that VMs are to stay off is noted by the next sync');
  }
}
