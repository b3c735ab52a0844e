import type { PassedDevice } from '../../../contract/vm/passedDevice.ts';
import { isActive, type VmState } from '../../../contract/vm/vm.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { hasRememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';

/**
 * Builds the current definition of a VM of this host, in the form that a quorum disk stores. Rejects if the
 * hypervisor does not return the VM's content.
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
 * Returns the definition `own`, plus the records of disk files that only the `former` saved definition has.
 *
 * A definition records the file system of each disk file, so that a start can tell the VM's disk from another
 * file at the same path. After a boot, shared storage may not be mounted yet, and `own` then lacks these
 * records. They are carried over only while the VM is off and its XML is unchanged: a VM that runs has the
 * right storage.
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
