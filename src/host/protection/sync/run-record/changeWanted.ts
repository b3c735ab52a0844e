import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import type { Definition } from '../../../cluster/quorum-disk/format.ts';
import { trustedRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { WritableDisk } from '../../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../../host.ts';
import { commit } from '../../../store/homeState.ts';
import { listAsOff } from '../../../wanted/vmLists.ts';
import { type Wanted, wantedOn } from '../../../wanted/wanted.ts';

/**
 * Records that VMs of this host should run although they are down. False if there is no run record here to
 * change. Rejects if the change does not count.
 */
export async function addWanted(host: Host, vms: readonly WantedVm[]): Promise<boolean> {
  return await commit(host, { lock: 'sync' }, async (disk) => {
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    if (disk === undefined || record === undefined) return false;
    const known = new Set(record.vms.map(({ uuid }) => uuid));
    const added = vms.filter(({ uuid }) => !known.has(uuid));
    if (added.length > 0) await writeRunRecord(disk, { ...record, vms: [...record.vms, ...added] });
    return true;
  });
}

/**
 * Records an admin's decision that VMs that are down stay off until they are started again. False if no run
 * record on a quorum disk mounted here has one of them. Rejects if the change does not count.
 */
export async function leaveOff(host: Host, uuids: readonly string[]): Promise<boolean> {
  const leaveOffAt = async (home: string, disk: WritableDisk | undefined): Promise<boolean> => {
    // `wantedOn` also reads the home's list of VMs, which has the starts that the record has missed. It comes
    // before `listAsOff` changes that list, so that a VM which only the list has is found.
    let wanted: Wanted | undefined;
    try {
      wanted = disk && (await wantedOn(host, disk));
    } finally {
      for (const uuid of uuids) await listAsOff(host, home, uuid);
    }
    if (disk === undefined || wanted?.record === undefined) return false;
    const vms = wanted.vms.filter(({ uuid }) => !uuids.includes(uuid));
    if (vms.length === wanted.vms.length) return false;
    // The record takes in the starts that it has missed, and its time moves up to the last of them. So the
    // lists on other hosts no longer count, and cannot bring the VM back.
    const at = Math.max(wanted.record.at, ...wanted.missed.map((start) => start.at));
    await writeRunRecord(disk, { ...wanted.record, at, vms });
    return true;
  };
  const wasChanged = await Promise.all(
    (await host.quorumDisks.mounted()).map(({ home }) =>
      commit(host, { home, lock: 'sync' }, (disk) => leaveOffAt(home, disk)),
    ),
  );
  return wasChanged.includes(true);
}

/**
 * Records an admin's decision that a VM on the quorum disk of `home` should run from now on. Does nothing if
 * that is already recorded, or the disk is not mounted here. Rejects if the change does not count.
 */
export async function wantVm(
  host: Host,
  home: string,
  { uuid, name, memory, vcpus }: Pick<Definition, 'uuid' | 'name' | 'memory' | 'vcpus'>,
): Promise<void> {
  await commit(host, { home, lock: 'sync' }, async (disk) => {
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    // Without a run record, a failover starts all VMs of the disk.
    if (disk === undefined || record === undefined || record.vms.some((vm) => vm.uuid === uuid)) return;
    await writeRunRecord(disk, { ...record, vms: [...record.vms, { uuid, name, memory, vcpus }] });
  });
}
