import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { Host } from '../../../host.ts';
import { lastSeenVms, readVmList } from '../../../wanted/vmLists.ts';

/**
 * Returns a view of another host's quorum disk, whose run record also has the VMs that this other host
 * started while it could not write the record. Those VMs are known from the list of VMs that each host sends.
 */
export function withUnsaved(host: Host, disk: HomeDisk): HomeDisk {
  return {
    ...disk,
    runRecord: async () => {
      const [found, listed] = await Promise.all([
        disk.runRecord(),
        readVmList(host, disk.home).catch(() => []),
      ]);
      if (found.state !== 'good' || listed.every(({ unsaved }) => unsaved === undefined)) return found;
      const { vms, at } = found.value;
      const defined = (await disk.definitions()).map(({ uuid }) => uuid);
      const added = [...(await lastSeenVms(host)).values()]
        // If the run record was written after the VM's start, the record is right and the list is ignored.
        .filter((vm) => vm.host === disk.home && vm.since > at)
        .filter((vm) => !vms.some(({ uuid }) => uuid === vm.uuid))
        // If another host lists the VM too, that host's disk may have it. Here it then needs a definition.
        .filter((vm) => !vm.isListedTwice || defined.includes(vm.uuid))
        .flatMap(({ unsaved }) => unsaved ?? []);
      return { ...found, value: { ...found.value, vms: [...vms, ...added] } };
    },
  };
}
