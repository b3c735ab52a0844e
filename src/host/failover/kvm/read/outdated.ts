import type { CopyEntry } from '../../../../contract/vm/copies.ts';
import type { HomeDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { Host } from '../../../host.ts';
import { type CopyRecord, kvmCopyId, standingOf } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { lastSeenVms } from '../../../wanted/vmLists.ts';

/**
 * Returns a view of a quorum disk that hides its outdated copies, in the definitions and in the run record.
 * Another copy is the VM now, and nobody wants the outdated copy to run.
 *
 * There is one exception. If the current copy was restored or chosen on the disk's own home, the disk has
 * missed that change. The VM is then still wanted, but its definition counts as unreadable.
 */
export function withoutOutdated(host: Host, disk: HomeDisk): HomeDisk {
  const isOutdated = (copies: CopyRecord, definition: HomeDefinition): boolean =>
    definition.state === 'good' &&
    standingOf(copies.get(definition.uuid), kvmCopyId(definition.copyMark)) === 'outdated';
  // Returns the VMs whose current copy is on the disk's own home.
  const currentAtHome = async (copies: CopyRecord): Promise<Set<string>> => {
    if (copies.size === 0) return new Set();
    const seen = await lastSeenVms(host);
    // The home has the current copy if it ran the VM last, or if a restore there has overwritten the old
    // definition.
    const isAtHome = ({ uuid, current }: CopyEntry): boolean =>
      seen.get(uuid)?.host === disk.home ||
      (current?.copy.host === disk.home && current.overwrote !== undefined);
    return new Set([...copies.values()].filter(isAtHome).map(({ uuid }) => uuid));
  };
  const cause = `It is from before the last restore, which ${disk.home} could not save. Bring ${disk.home} back, or restore the VM again.`;
  return {
    ...disk,
    definitions: async () => {
      const copies = await knownCopies(host);
      const atHome = await currentAtHome(copies);
      return (await disk.definitions()).flatMap((each): HomeDefinition[] => {
        if (!isOutdated(copies, each)) return [each];
        return atHome.has(each.uuid) ? [{ state: 'unreadable', uuid: each.uuid, cause }] : [];
      });
    },
    runRecord: async () => {
      const [found, copies] = await Promise.all([disk.runRecord(), knownCopies(host)]);
      // Only a VM with an entry in the record of copies can have an outdated copy.
      if (!('value' in found) || !found.value.vms.some(({ uuid }) => copies.has(uuid))) return found;
      const atHome = await currentAtHome(copies);
      const gone = (await disk.definitions()).filter(
        (each) => isOutdated(copies, each) && !atHome.has(each.uuid),
      );
      const vms = found.value.vms.filter((vm) => !gone.some(({ uuid }) => uuid === vm.uuid));
      return { ...found, value: { ...found.value, vms } };
    },
  };
}
