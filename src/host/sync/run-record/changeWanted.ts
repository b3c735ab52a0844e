import type { WantedVm } from '../../../contract/host-api/survey.ts';
import { readVmList, saveVmList } from '../../copies/vmLists.ts';
import type { Host } from '../../host.ts';
import type { Definition } from '../../quorum-disk/format.ts';
import { diskOf, ownDisk } from '../../quorum-disk/ownDisk.ts';
import { trustedRunRecord, writeRunRecord } from '../../quorum-disk/runRecord.ts';
import type { DiskKey } from '../../quorum-disk/signedFile.ts';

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
 * Records an admin's decision that a VM that is down stays off until it is started again. False if no run record
 * on a quorum disk mounted here has the VM.
 */
export async function leaveOff(host: Host, uuid: string): Promise<boolean> {
  return await host.exclusively('sync', async () => {
    let known = false;
    for (const { home } of await host.quorumDisks.mounted()) {
      const listed = await readVmList(host, home);
      const wanted = listed.find((vm) => vm.uuid === uuid && vm.wanted);
      if (wanted !== undefined) {
        const left = { ...wanted, wanted: false, unsaved: undefined };
        await saveVmList(
          host,
          home,
          listed.map((vm) => (vm === wanted ? left : vm)),
        ).catch((error: unknown) => (wanted.unsaved === undefined ? undefined : Promise.reject(error)));
        known ||= wanted.unsaved !== undefined;
      }
      const disk = await diskOf(host, home);
      const record = disk === undefined ? undefined : await trustedRunRecord(disk);
      if (disk === undefined || record === undefined) continue;
      const vms = record.vms.filter((vm) => vm.uuid !== uuid);
      if (vms.length === record.vms.length) continue;
      await writeRunRecord(disk, { ...record, vms });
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
