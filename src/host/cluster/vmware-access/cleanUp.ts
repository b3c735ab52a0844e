import type { VmwareState } from '../../../contract/vmware/vmwareState.ts';
import { datastoresInUse, isDatastoreFault, usableDatastores } from './datastores.ts';
import { ownFolder } from './ownThings.ts';
import type { Reached } from './reach.ts';

/* This file finds and removes the folders and probe VMs that Minime has made on a VMware host. */

/**
 * Returns our folders on all datastores. A datastore without VMs may deny root all access, and has none then.
 */
export async function ownFolders({ vmware, prefix }: Reached, state: VmwareState): Promise<string[]> {
  const folders: string[] = [];
  for (const { id, path } of usableDatastores(state)) {
    const names = await vmware.list(path).catch((error: unknown) => {
      if (isDatastoreFault(error) && !datastoresInUse(state).has(id)) return [];
      throw error;
    });
    for (const name of names) if (name.startsWith(prefix)) folders.push(`${path}/${name}`);
  }
  return folders;
}

/**
 * Unregisters a probe VM. It does no harm if the host cannot save that: a probe VM that comes back is removed
 * as a leftover.
 */
export async function unregisterOwn(vmware: Reached['vmware'], id: string): Promise<void> {
  try {
    await vmware.unregister(id);
  } catch (error) {
    if ((await vmware.state()).vms.some((vm) => vm.id === id)) throw error;
  }
}

/** Removes one of our folders, with the probe VM that may be registered from it. */
export async function removeOwn({ vmware }: Reached, folder: string): Promise<void> {
  for (const vm of (await vmware.state()).vms.filter(({ vmx }) => vmx.startsWith(`${folder}/`))) {
    if (vm.valid && vm.power === 'on') await vmware.powerOff(vm.id);
    await unregisterOwn(vmware, vm.id);
  }
  await vmware.removeOwnFolder(folder);
}

/**
 * Ends the clones of a killed backup. A snapshot that is removed while a clone reads from it leaves its
 * deltas behind.
 */
export async function removeClones(reached: Reached, uuid: string): Promise<void> {
  for (const datastore of usableDatastores(await reached.vmware.state()))
    await reached.vmware.removeOwnFolder(ownFolder(reached, datastore, uuid)).catch((error: unknown) => {
      // The snapshot must go all the same. A folder that stays is reported as a leftover.
      if (!isDatastoreFault(error)) throw error;
    });
}
