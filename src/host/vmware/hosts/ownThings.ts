import type { Datastore, VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import type { ExclusiveWork } from '../../host.ts';
import type { Reached } from './reach.ts';

/*
 * Snapshots and folders that Minime makes on a VMware host are named after the lock that their maker holds, and only
 * the keeper's host makes them. So no list of them can get lost: whatever has such a name and a free lock is left over.
 */

export const ownName = (prefix: string, id: string): string => `${prefix}${id}`;

export const ownFolder = ({ prefix }: Pick<Reached, 'prefix'>, datastore: Datastore, id: string): string =>
  `${datastore.path}/${ownName(prefix, id)}`;

/** For a backup, `id` is the UUID of its VM. */
export const lockOf = (id: string): ExclusiveWork => `backup-${id}`;

/** Undefined unless this cluster has made it. */
export function idOf(prefix: string, name: string): string | undefined {
  const id = name.slice(prefix.length);
  return name.startsWith(prefix) && /^[\w.-]{1,100}$/.test(id) ? id : undefined;
}

export const ownSnapshots = (prefix: string, vm: VmwareVm): VmwareVm['snapshots'] =>
  vm.snapshots.filter(({ name }) => idOf(prefix, name) !== undefined);

/** True for the probe VM of any cluster. */
export const isProbeVm = ({ vmx }: Pick<VmwareVm, 'vmx'>): boolean =>
  /\/minime-\w+-probe-[^/]+\/[^/]+$/.test(vmx);

/** Those that can hold ordinary files, the emptiest first. */
export const usableDatastores = ({ datastores }: VmwareState): Datastore[] =>
  datastores
    .filter(({ accessible, type }) => accessible && type !== 'vsan' && type !== 'other')
    .sort((one, other) => other.free - one.free);

/** Removes one of our folders, with the probe VM that may be registered from it. */
export async function removeOwn({ vmware }: Reached, folder: string): Promise<void> {
  for (const vm of (await vmware.state()).vms.filter(({ vmx }) => vmx.startsWith(`${folder}/`))) {
    if (vm.valid && vm.power === 'on') await vmware.powerOff(vm.id);
    await vmware.unregister(vm.id);
  }
  await vmware.removeOwnFolder(folder);
}

/** Ends the clones of a killed backup. A snapshot that is removed while one reads from it leaves its deltas behind. */
export async function removeClones(reached: Reached, uuid: string): Promise<void> {
  for (const datastore of usableDatastores(await reached.vmware.state()))
    await reached.vmware.removeOwnFolder(ownFolder(reached, datastore, uuid));
}
