import type { CopyEntry } from '../../../../contract/vm/copies.ts';
import type { HomeDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { Host } from '../../../host.ts';
import { type CopyRecord, kvmCopyId, standingOf } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { lastSeenVms } from '../../../wanted/vmLists.ts';

/**
 * Returns a view of a quorum disk that hides its outdated copies, in the definitions and in the run record.
 * Failovers and rejoins read disks through this view: another copy is the VM now, and nobody wants the
 * outdated copy to run.
 *
 * There is one exception. If the current copy was restored or chosen on the disk's own home, the disk has
 * missed that change. The VM is then still wanted, but its definition counts as unreadable. Example: a VM is
 * restored on A, A cannot save the new definition, and A dies. To hide the VM would leave it down in silence,
 * and the old definition would start it from the old disks.
 */
export function withoutOutdated(host: Host, disk: HomeDisk): HomeDisk {
  return {
    ...disk,
    definitions: () => currentDefinitions(host, disk),
    runRecord: () => currentRunRecord(host, disk),
  };
}

async function currentDefinitions(host: Host, disk: HomeDisk): Promise<HomeDefinition[]> {
  const copies = await knownCopies(host);
  const atHome = await vmsCurrentOn(host, disk.home, copies);
  const cause = `It is from before the last restore, which ${disk.home} could not save. Bring ${disk.home} back, or restore the VM again.`;
  return (await disk.definitions()).flatMap((definition): HomeDefinition[] => {
    if (!isOutdated(copies, definition)) return [definition];
    const { uuid } = definition;
    return atHome.has(uuid) ? [{ state: 'unreadable', uuid, cause }] : [];
  });
}

async function currentRunRecord(host: Host, disk: HomeDisk): Promise<FoundRecord> {
  const [record, copies] = await Promise.all([disk.runRecord(), knownCopies(host)]);
  if (!('value' in record)) return record;
  // A VM can have an outdated copy only if it has an entry in the record of copies.
  if (!record.value.vms.some(({ uuid }) => copies.has(uuid))) return record;
  const atHome = await vmsCurrentOn(host, disk.home, copies);
  const hidden = (await disk.definitions()).filter(
    (definition) => isOutdated(copies, definition) && !atHome.has(definition.uuid),
  );
  const vms = record.value.vms.filter((vm) => !hidden.some(({ uuid }) => uuid === vm.uuid));
  return { ...record, value: { ...record.value, vms } };
}

/** True if the mark in the definition names a copy that is no longer the VM. */
const isOutdated = (copies: CopyRecord, definition: HomeDefinition): boolean =>
  definition.state === 'good' &&
  standingOf(copies.get(definition.uuid), kvmCopyId(definition.copyMark)) === 'outdated';

/** Returns the uuids of the VMs whose current copy is on the host `home`. */
async function vmsCurrentOn(host: Host, home: string, copies: CopyRecord): Promise<Set<string>> {
  if (copies.size === 0) return new Set();
  const lastSeen = await lastSeenVms(host);
  const isOnHome = ({ uuid, current }: CopyEntry): boolean => {
    // The record names only the host on which the current copy was made. The VM may have moved since, so the
    // lists of VMs are asked where it is.
    const ranThereLast = lastSeen.get(uuid)?.host === home;
    // The home may have died before it sent its list. But if the restore has overwritten a definition there,
    // the home had the VM.
    const wasOverwrittenThere = current?.copy.host === home && current.overwrote !== undefined;
    return ranThereLast || wasOverwrittenThere;
  };
  return new Set([...copies.values()].filter(isOnHome).map(({ uuid }) => uuid));
}
