import type { Machine } from '../../../ports/machine.ts';
import type { QuorumDisks } from '../../../ports/quorumDisks.ts';
import { mkdir } from '../../../util/files.ts';

/**
 * What a host that is alone has in place of a quorum disk. The folder is lost at a boot, and with it the record of which VMs
 * ran: Minime restarts a VM that crashes, and leaves the start of VMs at boot to libvirt.
 */
export function folderAsDisk(machine: Machine, home: string, folder: string): QuorumDisks {
  const make = async (): Promise<void> =>
    void (await mkdir(`${folder}/definitions`, { recursive: true, mode: 0o700 }));
  return {
    folderOf: () => folder,
    mounted: async () => {
      await make();
      return [{ home, folder, source: folder, readOnly: false }];
    },
    usage: async () => {
      const { size, free } = await machine.space(folder);
      return { size, used: size - free };
    },
    mount: make,
    check: make,
    unmount: async () => undefined,
    canUse: async () => true,
  };
}
