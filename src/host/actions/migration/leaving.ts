import { readMoves } from '../../cluster/run-files/moves.ts';
import type { Host } from '../../host.ts';

/** True if the VM runs here and this host is migrating it to `to` right now. */
export async function isLeaving(host: Host, uuid: string, to: string): Promise<boolean> {
  const moves = await readMoves(host);
  if (moves === undefined || moves.endedAt !== undefined) return false;
  const onItsWay = moves.vms.some((vm) => vm.uuid === uuid && vm.state === 'moving' && vm.to === to);
  return onItsWay && (await host.hypervisor.processes()).includes(uuid);
}
