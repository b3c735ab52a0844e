import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { type CopyEntry } from '../../contract/vm/copies.ts';
import { mostClones, type ReplicaOrigin, type ReplicaSettings } from '../../contract/vm/replicas.ts';
import { vmxOfCopy } from '../copies/entry.ts';
import { knownCopies } from '../copies/store.ts';
import type { Host } from '../host.ts';
import { readVmwareStatus } from '../run-files/vmwareStatus.ts';
import { fetchReplicaSettings, replicaDocument, replicaSettings } from './settings.ts';

/* A copied VM keeps its UUID, and a moved one changes its path. Only a clone is ever registered beside the original. */

/** A clone neither gets the replica of the VM with its UUID, nor overwrites it. */
export const isClone = (
  { origins }: Pick<ReplicaSettings, 'origins'>,
  { uuid, vmx = '' }: { uuid: string; vmx: string | undefined },
): boolean => origins?.[uuid]?.clones.includes(vmx) === true;

/** `paths`: of all registered VMs with its UUID. Pure. */
function originOf(
  before: ReplicaOrigin | undefined,
  paths: readonly string[],
  entry: CopyEntry | undefined,
): ReplicaOrigin | undefined {
  if (entry?.order !== undefined) return before;
  const { clones = [] } = before ?? {};
  // The record has decided, and all other copies are outdated.
  if (entry?.current !== undefined) {
    const vmx = vmxOfCopy(entry.current.copy.id);
    return vmx === undefined ? before : { vmx, clones: clones.filter((path) => path !== vmx) };
  }
  if (before !== undefined && paths.includes(before.vmx))
    return { vmx: before.vmx, clones: paths.filter((path) => path !== before.vmx).slice(0, mostClones) };
  const [vmx, other] = paths.filter((path) => !clones.includes(path));
  return vmx === undefined || other !== undefined ? before : { vmx, clones };
}

/** Does nothing unless this host is the keeper, and knows the VMs of all VMware hosts. */
export async function noteOrigins(host: Host): Promise<void> {
  const known = await replicaSettings(host);
  if (Object.keys(known.vmware ?? {}).length === 0) return;
  const { keeper } = await readVmwareStatus(host);
  if (keeper === undefined || keeper.hosts.some(({ state }) => state === undefined)) return;
  const record = await knownCopies(host);
  const vms = keeper.hosts.flatMap(({ state }) => state?.vms ?? []);
  const noted = (settings: ReplicaSettings): ReplicaSettings => ({
    ...settings,
    origins: Object.fromEntries(
      Object.keys(settings.vmware ?? {}).flatMap((uuid) => {
        const paths = new Set(vms.filter((vm) => (vm.lastUuid ?? vm.uuid) === uuid).map(({ vmx }) => vmx));
        const origin = originOf(settings.origins?.[uuid], [...paths].sort(), record.get(uuid));
        return origin === undefined ? [] : [[uuid, origin]];
      }),
    ),
  });
  if (isSameJson(noted(known), known)) return;
  await replicaDocument.change(host.engine, noted);
  await fetchReplicaSettings(host);
}
