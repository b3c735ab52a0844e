import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { changeMoved, type MovedVm, movedLock, movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import type { WritableDisk } from '../../cluster/quorum-disk/signedFile.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { commit } from '../../store/homeState.ts';

type Report = DispatchCallParams<'vm.moved'>;

/**
 * Handles the report of another host that it has moved a VM to `to`. Updates the lists of moved VMs on the quorum
 * disks that are mounted here. If the VM came home, sync removes it from the list when it sees it. Rejects if the
 * list of its home is here but could not be updated.
 */
export async function noteMoved(host: Host, report: Report): Promise<DispatchCallResult<'vm.moved'>> {
  const self = await nodeNameOf(host);
  let known = false;
  for (const { home } of await host.quorumDisks.mounted()) {
    const isListed = async (): Promise<boolean> => {
      const disk = await diskOf(host, home);
      return disk !== undefined && (await movedOrNone(disk)).some(({ uuid }) => uuid === report.uuid);
    };
    const note = async (disk: WritableDisk | undefined): Promise<void> => {
      if (disk !== undefined)
        await changeMoved(disk, (moved) => moved.map((vm) => updated(vm, home, report)));
    };
    try {
      // Most hosts do not list the VM, and need not wait for a sync to say so.
      if (!(await isListed())) continue;
      if (home !== report.to)
        await commit(host, { home, lock: home === self ? 'sync' : movedLock(home) }, note);
      known ||= home === report.home;
    } catch (error) {
      host.log.warn({ error, home }, 'cannot update the list of moved VMs');
      if (home === report.home) throw error;
    }
  }
  return { known };
}

/**
 * An entry on the list of `listedBy`. A host that wrongly took the VM for its own gives it up: two
 * homes would fetch it from each other forever.
 */
function updated(vm: MovedVm, listedBy: string, { uuid, to, home, chosen }: Report): MovedVm {
  if (vm.uuid !== uuid) return vm;
  if (listedBy !== home) return { ...vm, to, home };
  const { chosen: _, home: __, ...rest } = vm;
  // `at` stays: it shows how long the VM has been away, and which of two homes it left first.
  return { ...rest, to, chosen };
}
