import { MinimeError } from '../../../../contract/errors.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import type { Host } from '../../../host.ts';
import { libvirtPaths } from '../../../linux/libvirt/paths.ts';
import { Virsh } from '../../../linux/libvirt/virsh.ts';
import type { Runner } from '../../../ports/runner.ts';
import { exclusivelyOr } from '../../exclusively.ts';
import type { VmDisks } from '../source.ts';
import { mustHaveRoom } from './guard.ts';
import { beginJob } from './runningVm.ts';
import { readStopped } from './stoppedVm.ts';

/** Longer than it takes to give snapshots back to libvirt once a VM has arrived. */
const moveWaitS = 5;

/**
 * Reads the disks of VMs on this Linux host, running or not. A job never begins while the VM is being migrated: each
 * would prevent the other.
 */
export function libvirtDisks(host: Host, runner: Runner): VmDisks {
  const virsh = new Virsh(runner);
  return {
    begin: async ({ uuid, name, state }, options) => {
      if (isOff(state)) return await readStopped({ host, runner, virsh }, { uuid, name });
      const scratchFolder = options.scratchFolder ?? (await scratchDisk(host));
      await mustHaveRoom(scratchFolder ?? libvirtPaths.state, options.reserve);
      const chosen = scratchFolder === undefined ? {} : { scratchFolder };
      const begin = async (): ReturnType<typeof beginJob> => {
        if (scratchFolder !== undefined) {
          const { mustReach, userOf } = await import('../../../linux/libvirt/qemuUser.ts');
          const user = await userOf(runner, await virsh.run(['dumpxml', uuid, '--inactive']));
          await mustReach(runner, user, scratchFolder);
        }
        return await beginJob({ host, virsh }, uuid, { ...options, ...chosen });
      };
      const waiting = { waitS: moveWaitS, occupied: leaving(name) };
      return await exclusivelyOr(host, `snapshots-${uuid}`, waiting, begin);
    },
  };
}

/** The folder that an admin has mounted on this host for what VMs overwrite during backups. */
export async function scratchDisk({ machine }: Pick<Host, 'machine'>): Promise<string | undefined> {
  const { backupScratch } = libvirtPaths;
  const isMounted = (await machine.mounts()).some(({ folder }) => folder === backupScratch);
  return isMounted ? backupScratch : undefined;
}

const leaving = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `${name} was not backed up, because it is being migrated.`,
    remedy: 'Once it has arrived, back it up on its new host.',
  });
