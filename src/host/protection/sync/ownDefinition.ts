import type { PassedDevice } from '../../../contract/vm/passedDevice.ts';
import { isActive, type VmState } from '../../../contract/vm/vm.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { hasRememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';

/**
 * The current definition of a VM of this host (`nodeName`), from its hypervisor. Rejects if the hypervisor
 * does not return it.
 */
export async function ownDefinition(
  host: Host,
  { nodeName, clusterId }: { nodeName: string; clusterId: string },
  vm: VmRecord,
): Promise<Definition> {
  return {
    clusterId,
    host: nodeName,
    uuid: vm.uuid,
    name: vm.name,
    savedAt: host.clock.now(),
    hash: vm.definitionHash,
    memory: vm.spec.memory,
    ...(vm.spec.hugePages === true ? { hugePages: true as const } : {}),
    vcpus: vm.spec.vcpus,
    autostart: vm.autostart || (await hasRememberedAutostart(host, vm.uuid)),
    content: await host.hypervisor.content(vm.uuid),
  };
}

/**
 * Returns `own`, completed with what the `former` definition knew of the storage of a VM that is off. After a
 * boot that storage may not be mounted, and a file at the same path is then not the VM's disk. Once the VM
 * runs, its present storage is the right one.
 */
export function withKnownStorage(own: Definition, former: Definition, state: VmState): Definition {
  if (isActive(state) || former.content.xml !== own.content.xml) return own;
  // A device of the kind `file` is a disk file on shared storage. It has the path (`at`) and the file system.
  const devices = own.content.devices ?? [];
  const isMissing = ({ kind, at }: PassedDevice): boolean =>
    kind === 'file' && !devices.some((device) => device.kind === kind && device.at === at);
  const missing = (former.content.devices ?? []).filter(isMissing);
  if (missing.length === 0) return own;
  return { ...own, content: { ...own.content, devices: [...devices, ...missing] } };
}
