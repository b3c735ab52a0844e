import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import {
  type Datastore,
  datastoreOf,
  takesFiles,
  type VmwareState,
  type VmwareVm,
} from '../../../contract/vmware/vmwareState.ts';
import type { ExclusiveWork } from '../../host.ts';
import type { Reached } from './reach.ts';
import { mustHaveRoom, reserveOf } from './room.ts';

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

/** The keeper asks every few seconds, and a state stays the same object while nothing changes. */
const inUseByState = new WeakMap<VmwareState, ReadonlySet<string>>();

/** IDs of the datastores with files of the admin's VMs. */
export function datastoresInUse(state: VmwareState): ReadonlySet<string> {
  const ids =
    inUseByState.get(state) ??
    new Set(
      state.vms
        .filter((vm) => !isProbeVm(vm))
        .flatMap(({ vmx, disks }) => [vmx, ...disks.map(({ file }) => file)])
        .flatMap((file) => datastoreOf(state, file)?.id ?? []),
    );
  inUseByState.set(state, ids);
  return ids;
}

/**
 * Those that can hold ordinary files, as far as the host knows. First those with VMs, since the others may be a slow NAS
 * for backups, and then the emptiest.
 */
export function usableDatastores(state: VmwareState): Datastore[] {
  const inUse = datastoresInUse(state);
  return state.datastores
    .filter(takesFiles)
    .sort((one, other) => Number(inUse.has(other.id)) - Number(inUse.has(one.id)) || other.free - one.free);
}

/** False for a fault of the whole host, after which no other datastore need be tried. */
const isDatastoreFault = (error: unknown): boolean =>
  ['storage', 'tool-failed', 'not-permitted', 'not-found'].includes(toErrorInfo(error).kind);

/** Does the work on the first datastore that allows it. Rejects with the error of the first choice. */
export async function onFirstDatastore(
  { known }: Reached,
  choices: readonly Datastore[],
  work: (datastore: Datastore) => Promise<void>,
): Promise<Datastore> {
  let first: Error | undefined;
  for (const datastore of choices) {
    try {
      await work(datastore);
      return datastore;
    } catch (error) {
      if (!isDatastoreFault(error)) throw error;
      first ??= error as Error;
    }
  }
  throw (
    first ??
    new MinimeError({
      kind: 'storage',
      message: `${known.name} has no VMFS or NFS datastore that it can write to.`,
      remedy: 'Add one.',
    })
  );
}

/** Makes an empty folder for thin clones, which need `least` bytes and may need `most`. Returns its datastore. */
export async function makeCloneFolder(
  reached: Reached,
  id: string,
  { name, least, most }: { name: string; least: number; most: number },
): Promise<Datastore> {
  const { vmware } = reached;
  const lackOf = (datastore: Datastore): number => Math.max(0, most + reserveOf(datastore) - datastore.free);
  const choices = usableDatastores(await vmware.state()).sort((one, other) => lackOf(one) - lackOf(other));
  return await onFirstDatastore(reached, choices, async (datastore) => {
    mustHaveRoom(datastore, Math.max(least, reserveOf(datastore)), `${name} cannot be cloned`);
    await vmware.removeOwnFolder(ownFolder(reached, datastore, id));
    await vmware.makeFolder(ownFolder(reached, datastore, id));
  });
}

/** Our folders on all datastores. One without VMs may deny root all access, and has none then. */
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

/** It does no harm if the host cannot save this: a probe VM that comes back is removed as a leftover. */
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

/** Ends the clones of a killed backup. A snapshot that is removed while one reads from it leaves its deltas behind. */
export async function removeClones(reached: Reached, uuid: string): Promise<void> {
  for (const datastore of usableDatastores(await reached.vmware.state()))
    await reached.vmware.removeOwnFolder(ownFolder(reached, datastore, uuid)).catch((error: unknown) => {
      // The snapshot must go all the same. A folder that stays is reported as a leftover.
      if (!isDatastoreFault(error)) throw error;
    });
}
