import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import {
  type Datastore,
  datastoreOf,
  takesFiles,
  type VmwareState,
} from '../../../contract/vmware/vmwareState.ts';
import { isProbeVm, ownFolder } from './ownThings.ts';
import type { Reached } from './reach.ts';
import { mustHaveRoom, reserveOf } from './room.ts';

/* This file chooses the datastores on which Minime makes its own folders. */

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
 * Returns the datastores that can hold ordinary files, as far as the host knows. Those with VMs come first,
 * since the others may be a slow NAS for backups. Within each group, the emptiest comes first.
 */
export function usableDatastores(state: VmwareState): Datastore[] {
  const inUse = datastoresInUse(state);
  return state.datastores
    .filter(takesFiles)
    .sort((one, other) => Number(inUse.has(other.id)) - Number(inUse.has(one.id)) || other.free - one.free);
}

/** False for a fault of the whole host, after which no other datastore need be tried. */
export const isDatastoreFault = (error: unknown): boolean =>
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

/**
 * Makes an empty folder for thin clones, which need `least` bytes and may need `most`. Returns its datastore.
 */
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
