import type { Host } from '../../host.ts';
import { handOver, noteStayed, unfinished } from './handover.ts';
import { moveContextOf } from './surroundings.ts';

/**
 * Finishes interrupted moves of an earlier run: the VMs have arrived elsewhere, but their definitions are
 * still here.
 */
export async function finishOld(host: Host): Promise<void> {
  const left = await unfinished(host).catch((error: unknown) => {
    // VMs must be able to leave a host whose quorum disk has failed.
    host.log.warn({ error }, 'cannot check for unfinished migrations');
    return [];
  });
  if (left.length === 0) return;
  const around = await moveContextOf(host);
  for (const vm of left) {
    try {
      if (around.runsHere(vm.uuid)) {
        await noteStayed(host, vm.uuid);
        continue;
      }
      // It may have moved on since.
      const to = around.runnerOf(vm.uuid) ?? vm.to;
      // If the VM is on no other host, it may be lost, so its copy here is kept.
      if (around.isOn(vm.uuid, to)) await handOver(host, { ...vm, to }, { wanted: vm.state === 'leaving' });
    } catch (error) {
      // It must not keep the other VMs from leaving this host. The next run tries it again.
      host.log.warn({ error, vm: vm.name }, 'cannot finish an earlier migration');
    }
  }
}
