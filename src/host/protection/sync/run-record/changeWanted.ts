import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import type { Definition } from '../../../cluster/quorum-disk/format.ts';
import { trustedRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { WritableDisk } from '../../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../../host.ts';
import { commit } from '../../../store/homeState.ts';
import { listAsOff } from '../../../wanted/vmLists.ts';
import { type Wanted, wantedOn } from '../../../wanted/wanted.ts';

/*
 * A sync derives the run record from what the hypervisor shows. This file changes the record for decisions
 * that the hypervisor cannot show: that a VM which is down should run, or should stay off.
 */

/**
 * Records that VMs of this host should run although they are down. False if there is no run record here to
 * change. Rejects if the change does not count.
 */
export async function addWanted(host: Host, vms: readonly WantedVm[]): Promise<boolean> {
  return await commit(host, { lock: 'sync' }, async (disk) => {
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    if (disk === undefined || record === undefined) return false;
    const recorded = new Set(record.vms.map(({ uuid }) => uuid));
    const added = vms.filter(({ uuid }) => !recorded.has(uuid));
    if (added.length > 0) await writeRunRecord(disk, { ...record, vms: [...record.vms, ...added] });
    return true;
  });
}

/**
 * Records an admin's decision that VMs that are down stay off until they are started again. False if no run
 * record on a quorum disk mounted here has one of them. Rejects if the change does not count.
 */
export async function leaveOff(host: Host, uuids: readonly string[]): Promise<boolean> {
  const wasChanged = await Promise.all(
    (await host.quorumDisks.mounted()).map(({ home }) =>
      commit(host, { home, lock: 'sync' }, (disk) => leaveOffAt(host, home, disk, uuids)),
    ),
  );
  return wasChanged.includes(true);
}

/**
 * Takes the VMs out of the run record of `home`, and marks them as off in its list of VMs. True if the record
 * was changed. `disk` is undefined if the quorum disk is no longer mounted here.
 */
async function leaveOffAt(
  host: Host,
  home: string,
  disk: WritableDisk | undefined,
  uuids: readonly string[],
): Promise<boolean> {
  // `wantedOn` adds the starts that the record has missed, which it reads from the list of VMs. So it must
  // run before `listAsOff` changes that list. The list is changed even if the disk cannot be read.
  let wanted: Wanted | undefined;
  try {
    wanted = disk && (await wantedOn(host, disk));
  } finally {
    for (const uuid of uuids) await listAsOff(host, home, uuid);
  }
  if (disk === undefined || wanted?.record === undefined) return false;
  const stillWanted = wanted.vms.filter(({ uuid }) => !uuids.includes(uuid));
  if (stillWanted.length === wanted.vms.length) return false;
  // Other hosts still have the old list, from which a failover would add these VMs again. A list adds only
  // starts that are later than the record, so the record is dated to the last missed start. Example: the
  // record is of 10:00, and the list adds A (10:05) and B (10:07). To leave A off, the new record has B,
  // which `wanted.vms` includes already, and the time 10:07.
  const at = Math.max(wanted.record.at, ...wanted.missed.map((start) => start.at));
  await writeRunRecord(disk, { ...wanted.record, at, vms: stillWanted });
  return true;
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
