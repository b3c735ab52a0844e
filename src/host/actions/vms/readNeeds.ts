import { MinimeError } from '../../../contract/errors.ts';
import type { VmNeed } from '../../../contract/vm/vmNeeds.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { needsOf } from '../../protection/portability/needs.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { notHere } from './obstacles.ts';

/** What a VM of this host needs from any host. Rejects with `not-found` if it is not here. */
export async function readNeeds(host: Host, uuid: string): Promise<VmNeed[]> {
  const vm = (await host.hypervisor.vms()).find((one) => one.uuid === uuid);
  if (vm === undefined) throw new MinimeError(notHere(uuid, await nodeNameOf(host)));
  return needsOf(vm, await new PortabilityReader(host).view());
}
