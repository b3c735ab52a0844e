import type { HostDisks } from '../../../../contract/host-api/blockDevice.ts';
import type { Host } from '../../../host.ts';

export async function listDisks(host: Host, reread: string | undefined): Promise<HostDisks> {
  const [devices, vms] = await Promise.all([host.machine.blockDevices(reread), host.hypervisor.vms()]);
  const sources = vms.flatMap(({ spec }) => spec.disks.flatMap(({ source }) => source ?? []));
  const vmDisks = sources.flatMap((source) =>
    source.kind === 'file' || source.kind === 'block' ? source.path : [],
  );
  return { devices, vmDisks };
}
