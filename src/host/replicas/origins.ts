import { type VmwareSection } from '../../contract/host-api/vmwareSection.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { type CopyEntry } from '../../contract/vm/copies.ts';
import { mostClones, type ReplicaOrigin, type ReplicaSettings } from '../../contract/vm/replicas.ts';
import { datastoreOf } from '../../contract/vmware/vmwareState.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import type { Host } from '../host.ts';
import { vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { fetchReplicaSettings, replicaDocument, replicaSettings } from './settings.ts';

/*
 * Decides which of several ESXi VMs with one UUID is the replicated one. A clone keeps the UUID, and a
 * storage move changes the path of the `.vmx`, so neither identifies the VM. But a moved VM replaces its old
 * path, whereas a clone is registered beside the original, or while the original's datastore is lost.
 *
 * The result is the VM's origin: the path of its `.vmx`, and the paths of its clones. The keeper stores the
 * origins in the settings (`noteOrigins`), where `isClone` looks them up.
 */

/**
 * True if this `.vmx` is recorded as a clone. A clone neither gets the replica of the VM with its UUID, nor
 * overwrites that replica.
 */
export const isClone = (
  { origins }: Pick<ReplicaSettings, 'origins'>,
  { uuid, vmx }: { uuid: string; vmx: string | undefined },
): boolean => vmx !== undefined && origins?.[uuid]?.clones.includes(vmx) === true;

/**
 * Returns the present origin of one VM. `paths` has the `.vmx` of each registered VM that has this VM's UUID.
 * While an order is in progress, or the answer is ambiguous, the origin stays as it was `before`. Pure.
 */
function originOf(
  before: ReplicaOrigin | undefined,
  paths: readonly string[],
  entry: CopyEntry | undefined,
  isDatastoreLost: (vmx: string) => boolean,
): ReplicaOrigin | undefined {
  if (entry?.order !== undefined) return before;
  const clones = before?.clones ?? [];
  // The record of copies has decided which copy is the VM, and all other copies are outdated.
  if (entry?.current !== undefined) {
    const vmx = vmxOfCopy(entry.current.copy.id);
    return vmx === undefined ? before : { vmx, clones: clones.filter((path) => path !== vmx) };
  }
  // While the origin is registered, or its datastore is lost, every other path is a clone.
  if (before !== undefined && (paths.includes(before.vmx) || isDatastoreLost(before.vmx)))
    return { vmx: before.vmx, clones: paths.filter((path) => path !== before.vmx).slice(0, mostClones) };
  // The VM is new or has moved. If exactly one path is no known clone, that path is the VM.
  const [vmx, secondCandidate] = paths.filter((path) => !clones.includes(path));
  return vmx === undefined || secondCandidate !== undefined ? before : { vmx, clones };
}

/** Returns the present origins of all replicated VMs on ESXi, by UUID. Pure. */
export function originsIn(
  { vmware = {}, origins }: Pick<ReplicaSettings, 'vmware' | 'origins'>,
  hosts: NonNullable<VmwareSection['keeper']>['hosts'],
  record: ReadonlyMap<string, CopyEntry>,
): Record<string, ReplicaOrigin> {
  const states = hosts.flatMap(({ state }) => state ?? []);
  const pathsByUuid = new Map(Object.keys(vmware).map((uuid) => [uuid, new Set<string>()]));
  // ESXi reports no UUID for a VM whose files it cannot read, so `lastUuid` stands in.
  for (const vm of states.flatMap(({ vms }) => vms)) pathsByUuid.get(vm.lastUuid ?? vm.uuid)?.add(vm.vmx);
  const isDatastoreLost = (vmx: string): boolean =>
    !states.some((state) => datastoreOf(state, vmx)?.accessible === true);
  return Object.fromEntries(
    [...pathsByUuid].flatMap(([uuid, paths]) => {
      const origin = originOf(origins?.[uuid], [...paths].sort(), record.get(uuid), isDatastoreLost);
      return origin === undefined ? [] : [[uuid, origin]];
    }),
  );
}

/**
 * Updates the origins in the cluster's document. Does nothing unless this host is the keeper, and knows the
 * VMs of all VMware hosts.
 */
export async function noteOrigins(host: Host): Promise<void> {
  const stored = await replicaSettings(host);
  if (Object.keys(stored.vmware ?? {}).length === 0) return;
  const { keeper } = await readVmwareStatus(host);
  if (keeper === undefined || keeper.hosts.some(({ state }) => state === undefined)) return;
  const record = await knownCopies(host);
  const withOrigins = (settings: ReplicaSettings): ReplicaSettings => ({
    ...settings,
    origins: originsIn(settings, keeper.hosts, record),
  });
  if (isSameJson(withOrigins(stored), stored)) return;
  await replicaDocument.change(host.engine, withOrigins);
  await fetchReplicaSettings(host);
}
