import { isDisk, type PassedDevice } from '../../../contract/vm/passedDevice.ts';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { configOf, type Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { ownDefinition } from '../../protection/sync/ownDefinition.ts';

/**
 * libvirt does not migrate VMs that have snapshots, and does not transfer the descriptions of snapshots and
 * checkpoints. So they are set aside here, and the other host gets them before the migration, in the VM's
 * signed definition. Returns that definition (base64) if the VM has any, and what its disks are. The caller
 * holds the lock `snapshots-UUID` until the migration has ended, so that nothing restores them here before that.
 */
export async function takeSnapshotsAlong(
  host: Host,
  vm: VmRecord,
): Promise<{ disks: PassedDevice[]; definition?: string }> {
  await host.hypervisor.snapshots.setAside(vm.uuid);
  const definition = await ownDefinition(host, await configOf(host), vm);
  const { devices = [], snapshots } = definition.content;
  const disks = devices.filter(isDisk);
  if (snapshots === undefined) return { disks };
  return { disks, definition: encodeDefinition(definition, await host.clusterKey()).toString('base64') };
}
