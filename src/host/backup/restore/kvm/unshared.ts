import { disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import type { Host } from '../../../host.ts';

/** Those disk files of a VM that no other VM here has. One on any host may have a shareable disk. */
export async function unshared(
  { hypervisor }: Host,
  uuid: string,
  paths: readonly string[],
): Promise<string[]> {
  if (paths.length === 0) return [];
  const [{ xml }, vms] = await Promise.all([hypervisor.content(uuid), hypervisor.vms()]);
  const shared = [
    ...disksIn(xml).filter(({ isShareable }) => isShareable),
    ...vms.flatMap((vm) => (vm.uuid === uuid ? [] : vm.spec.disks)),
  ].map(({ source }) => pathOf(source));
  return paths.filter((path) => !shared.includes(path));
}
