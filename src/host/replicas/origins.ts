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
 * Decides which of several ESXi VMs with one UUID is the replicated one, its origin. A clone keeps the UUID,
 * and a storage move changes the path, so neither identifies the VM. But only a clone is registered beside
 * the original, or while the original's datastore is lost.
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
 * Returns the present origin of one VM. `paths` has the `.vmx` of each registered VM with its UUID. While an
 * order is in progress, or the answer is ambiguous, the origin stays as it was. Pure.
 */
function originOf(
  before: ReplicaOrigin | undefined,
  paths: readonly string[],
  entry: CopyEntry | undefined,
  isLost: (vmx: string) => boolean,
): ReplicaOrigin | undefined {
  if (entry?.order !== undefined) return before;
  const { clones = [] } = before ?? {};
  // The record of copies has decided which copy is the VM, and all other copies are outdated.
  if (entry?.current !== undefined) {
    const vmx = vmxOfCopy(entry.current.copy.id);
    return vmx === undefined ? before : { vmx, clones: clones.filter((path) => path !== vmx) };
  }
  // While the origin is registered, or its datastore is lost, every other path is a clone.
  if (before !== undefined && (paths.includes(before.vmx) || isLost(before.vmx)))
    return { vmx: before.vmx, clones: paths.filter((path) => path !== before.vmx).slice(0, mostClones) };
  // The VM is new or has moved. Its path is the one that is no known clone, if there is exactly one.
  const [vmx, other] = paths.filter((path) => !clones.includes(path));
  return vmx === undefined || other !== undefined ? before : { vmx, clones };
}

/** Returns the present origins of all replicated VMs on ESXi, by UUID. Pure. */
export function originsIn(
  { vmware = {}, origins }: Pick<ReplicaSettings, 'vmware' | 'origins'>,
  hosts: NonNullable<VmwareSection['keeper']>['hosts'],
  record: ReadonlyMap<string, CopyEntry>,
): Record<string, ReplicaOrigin> {
  const states = hosts.flatMap(({ state }) => state ?? []);
  const paths = new Map(Object.keys(vmware).map((uuid) => [uuid, new Set<string>()]));
  // ESXi reports no UUID for a VM whose files it cannot read, so `lastUuid` stands in.
  for (const vm of states.flatMap(({ vms }) => vms)) paths.get(vm.lastUuid ?? vm.uuid)?.add(vm.vmx);
  const isLost = (vmx: string): boolean =>
    !states.some((state) => datastoreOf(state, vmx)?.accessible === true);
  return Object.fromEntries(
    [...paths].flatMap(([uuid, own]) => {
      const origin = originOf(origins?.[uuid], [...own].sort(), record.get(uuid), isLost);
      return origin === undefined ? [] : [[uuid, origin]];
    }),
  );
}

/**
 * Updates the origins in the cluster's document. Does nothing unless this host is the keeper, and knows the
 * VMs of all VMware hosts.
 */
export async function noteOrigins(host: Host): Promise<void> {
  const known = await replicaSettings(host);
  if (Object.keys(known.vmware ?? {}).length === 0) return;
  const { keeper } = await readVmwareStatus(host);
  if (keeper === undefined || keeper.hosts.some(({ state }) => state === undefined)) return;
  const record = await knownCopies(host);
  const noted = (settings: ReplicaSettings): ReplicaSettings => ({
    ...settings,
    origins: originsIn(settings, keeper.hosts, record),
  });
  if (isSameJson(noted(known), known)) return;
  await replicaDocument.change(host.engine, noted);
  await fetchReplicaSettings(host);
}
