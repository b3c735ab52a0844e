import { mountOf } from '../../util/proc.ts';
import type { Storage } from './openRepository.ts';

/** Names of the VMs of this host that have a disk on the file system of this folder. Empty if that cannot be told. */
export async function vmsBeside({ host, images }: Storage, folder: string): Promise<string[]> {
  const [mounts, vms] = await Promise.all([host.machine.mounts(), host.hypervisor.vms().catch(() => [])]);
  const own = mountOf(images.at(folder), mounts);
  // Not by `stat`: the storage of a VM may be dead. One export may be mounted in several places.
  const isBeside = (path: string): boolean =>
    own !== undefined && mountOf(path, mounts)?.source === own.source;
  return vms
    .filter(({ spec }) =>
      spec.disks.some(
        ({ device, source }) =>
          device === 'disk' && source?.kind === 'file' && isBeside(source.real ?? source.path),
      ),
    )
    .map(({ name }) => name);
}
