import { lastSeenVms, readVmList } from '../../../copies/vmLists.ts';
import type { Host } from '../../../host.ts';
import type { HomeDisk } from '../../../quorum-disk/homeDisk.ts';
/** The quorum disk of another host, with the VMs that it has started while it could not write its run record. */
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
        // A later run record knows better.
        .filter((vm) => vm.host === disk.home && vm.since > at)
        .filter((vm) => !vms.some(({ uuid }) => uuid === vm.uuid))
        .filter((vm) => !vm.isListedTwice || defined.includes(vm.uuid))
        .flatMap(({ unsaved }) => unsaved ?? []);
      return { ...found, value: { ...found.value, vms: [...vms, ...added] } };
    },
  };
}
