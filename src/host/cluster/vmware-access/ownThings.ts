import type { Datastore, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import type { ExclusiveWork } from '../../host.ts';
import type { Reached } from './reach.ts';

/*
 * This file names the snapshots and folders that Minime makes on a VMware host. They are named after the lock
 * that their maker holds, and only the keeper's host makes them. So no list of them can get lost: whatever
 * has such a name and a free lock is left over.
 */

export const ownName = (prefix: string, id: string): string => `${prefix}${id}`;

export const ownFolder = ({ prefix }: Pick<Reached, 'prefix'>, datastore: Datastore, id: string): string =>
  `${datastore.path}/${ownName(prefix, id)}`;

/** For a backup, `id` is the UUID of its VM. */
export const lockOf = (id: string): ExclusiveWork => `backup-${id}`;

/** Returns the ID in the name of a snapshot or folder, or undefined unless this cluster has made it. */
export function idOf(prefix: string, name: string): string | undefined {
  const id = name.slice(prefix.length);
  return name.startsWith(prefix) && /^[\w.-]{1,100}$/.test(id) ? id : undefined;
}

export const ownSnapshots = (prefix: string, vm: VmwareVm): VmwareVm['snapshots'] =>
  vm.snapshots.filter(({ name }) => idOf(prefix, name) !== undefined);

/** True for the probe VM of any cluster. */
export const isProbeVm = ({ vmx }: Pick<VmwareVm, 'vmx'>): boolean =>
  /\/minime-\w+-probe-[^/]+\/[^/]+$/.test(vmx);
