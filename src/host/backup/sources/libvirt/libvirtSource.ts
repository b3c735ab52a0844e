import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { MiB } from '../../../../util/units.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { userOf } from '../../../adapters/linux/libvirt/qemuUser.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { exclusivelyOr } from '../../../util/exclusively.ts';
import type { BackupSource, DiskSnapshot } from '../source.ts';
import { hypervisorVms } from './definition.ts';
import { mustHaveRoom } from './guard.ts';
import { readStoppedTracked } from './imageBitmaps.ts';
import { withMedia } from './media/readMedia.ts';
import { mustReach } from './mustReach.ts';
import { beginJob, type Scratch } from './runningVm.ts';
import { readStopped } from './stoppedVm.ts';

/** Longer than it takes to give snapshots back to libvirt once a VM has arrived. */
const moveWaitS = 5;

/**
 * Reads the disks of VMs on this Linux host, running or not. A job never begins while the VM is being migrated: each
 * would prevent the other.
 */
export function libvirtSource(host: Host, runner: Runner, scratch: Partial<Scratch> = {}): BackupSource {
  const virsh = new Virsh(runner);
  const { reserve = backupDefaults.reserve * MiB } = scratch;
  return {
    ...hypervisorVms(host.hypervisor),
    snapshot: async ({ uuid, name, state }, options) => {
      if (isOff(state)) {
        const read = options.alwaysTracks === true ? readStoppedTracked : readStopped;
        return await withMedia(runner, uuid, options, () =>
          read({ host, runner, virsh }, { uuid, name }, options),
        );
      }
      const folder = scratch.folder ?? (await scratchDisk(host));
      await mustHaveRoom(folder ?? libvirtPaths.state, reserve);
      const begin = async (): Promise<DiskSnapshot> => {
        if (folder !== undefined)
          await mustReach(
            runner,
            await userOf(runner, await virsh.run(['dumpxml', uuid, '--inactive'])),
            folder,
          );
        return await beginJob({ host, runner, virsh, scratch: { folder, reserve } }, uuid, options);
      };
      return await exclusivelyOr(
        host,
        `snapshots-${uuid}`,
        { waitS: moveWaitS, occupied: leaving(name) },
        () => withMedia(runner, uuid, options, begin),
      );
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
