import { z } from 'zod';
import { type DiskKey, type Found, readSigned, type WritableDisk, writeSigned } from './signedFile.ts';

/** A VM of this quorum disk's host that was started or moved elsewhere and has not come home. */
export const movedVmSchema = z.object({
  uuid: z.string(),
  name: z.string(),
  to: z.string(),
  /** Unix milliseconds. */
  at: z.number().int().nonnegative(),
  /**
   * `leaving`: the VM is being moved, or has arrived, but `to` has not confirmed yet that it is secured
   * there. Until then it still belongs to this host, which starts it if `to` fails. `away`: the hypervisor at
   * home may still have a copy, which is stale and must not be used as its definition. `cleared`: that copy
   * was removed, so if the VM is there again, it has come home.
   */
  state: z.enum(['leaving', 'away', 'cleared']),
  /** An admin chose that host. The VM comes home only if an admin moves it. */
  chosen: z.literal(true).optional(),
  /**
   * Set if the VM belongs to another host, which has its place in a list of its own. This entry then only serves
   * the handover and the removal of the copy here, and a sync after that removes it.
   */
  home: z.string().optional(),
});
export type MovedVm = z.infer<typeof movedVmSchema>;

const movedSchema = z.object({ format: z.literal(1), vms: z.array(movedVmSchema) });
const fileName = 'moved.json';

/** Rejects only if the disk cannot be read at all. */
export async function readMoved(disk: DiskKey): Promise<Found<MovedVm[]>> {
  const found = await readSigned(disk, fileName, 'moved', movedSchema);
  return found.state === 'good' ? { state: 'good', value: found.value.vms } : found;
}

/** The moved VMs. Empty if the list is missing or not valid. */
export async function movedOrNone(disk: DiskKey): Promise<MovedVm[]> {
  const found = await readMoved(disk);
  return found.state === 'good' ? found.value : [];
}

/** This lock must be held to change the list on another host's disk. */
export const movedLock = (home: string): `moved-${string}` => `moved-${home}`;

/**
 * Changes the list. On the home host, the caller must hold the sync lock; on another host that has mounted
 * the disk, it must hold `movedLock`. Atomic. Writes only if something changed.
 */
export async function changeMoved(
  disk: WritableDisk,
  change: (vms: readonly MovedVm[]) => readonly MovedVm[],
): Promise<void> {
  const before = await movedOrNone(disk);
  const after = change(before);
  if (JSON.stringify(after) === JSON.stringify(before)) return;
  await writeSigned(disk, fileName, 'moved', movedSchema, { format: 1, vms: [...after] });
}

/** VMs that another host is responsible for. */
export const awayOnly = (moved: readonly MovedVm[]): MovedVm[] =>
  moved.filter(({ state }) => state !== 'leaving');

/** VMs that belong to this quorum disk's host, and not to a third one. */
export const ownOnly = (moved: readonly MovedVm[]): MovedVm[] =>
  moved.filter(({ home }) => home === undefined);

/** Adds `vm`, or replaces its entry. */
export const withMoved = (vms: readonly MovedVm[], vm: MovedVm): MovedVm[] =>
  [...vms.filter(({ uuid }) => uuid !== vm.uuid), vm].sort((a, b) => (a.uuid < b.uuid ? -1 : 1));
