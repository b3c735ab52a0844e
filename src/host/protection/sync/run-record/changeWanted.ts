import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import type { Definition } from '../../../cluster/quorum-disk/format.ts';
import { diskOf, ownDisk } from '../../../cluster/quorum-disk/ownDisk.ts';
import { trustedRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../../../cluster/quorum-disk/signedFile.ts';
import type { Host } from '../../../host.ts';
import { listAsOff, readVmList } from '../../../wanted/vmLists.ts';

/**
 * Records that VMs of this host should run although they are down. False if there is no run record here to
 * change.
 */
export async function addWanted(host: Host, vms: readonly WantedVm[]): Promise<boolean> {
  return await host.exclusively('sync', async () => {
    const disk = await ownDisk(host);
    const record = disk === undefined ? undefined : await trustedRunRecord(disk);
    if (disk === undefined || record === undefined) return false;
    const known = new Set(record.vms.map(({ uuid }) => uuid));
    const added = vms.filter(({ uuid }) => !known.has(uuid));
    if (added.length > 0) await writeRunRecord(disk, { ...record, vms: [...record.vms, ...added] });
    return true;
  });
}

/**
 * Records an admin's decision that a VM that is down stays off until it is started again. False if no run
 * record on a quorum disk mounted here has the VM.
 */
export async function leaveOff(host: Host, uuid: string): Promise<boolean> {
  return await host.exclusively('sync', async () => {
    let known = false;
    for (const { home } of await host.quorumDisks.mounted()) {
      // If the list cannot be read, the record keeps its time, so the starts that it has missed still count.
      const listed = await readVmList(host, home).catch(() => []);
      await listAsOff(host, home, uuid);
      const disk = await diskOf(host, home);
      const record = disk === undefined ? undefined : await trustedRunRecord(disk);
      if (disk === undefined || record === undefined) continue;
      // The host's list of VMs may have starts that the record has missed. The record takes them in, and its
      // time moves up to the last of them, so that the list no longer counts and cannot bring the VM back.
      const missed = listed.filter((vm) => vm.unsaved !== undefined && vm.since > record.at);
      const wanted = new Map(
        [...missed.flatMap(({ unsaved }) => unsaved ?? []), ...record.vms].map((vm) => [vm.uuid, vm]),
      );
      if (!wanted.delete(uuid)) continue;
      const at = Math.max(record.at, ...missed.map(({ since }) => since));
      await writeRunRecord(disk, { ...record, at, vms: [...wanted.values()] });
      known = true;
    }
    return known;
  });
}

/**
 * Records an admin's decision that a VM on this quorum disk should run from now on. Does nothing if that is
 * already recorded.
 */
export async function wantVm(
  host: Host,
  disk: DiskKey,
  { uuid, name, memory, vcpus }: Pick<Definition, 'uuid' | 'name' | 'memory' | 'vcpus'>,
): Promise<void> {
  await host.exclusively('sync', async () => {
    const record = await trustedRunRecord(disk);
    // Without a run record, a failover starts all VMs of the disk.
    if (record === undefined || record.vms.some((vm) => vm.uuid === uuid)) return;
    await writeRunRecord(disk, { ...record, vms: [...record.vms, { uuid, name, memory, vcpus }] });
  });
}
