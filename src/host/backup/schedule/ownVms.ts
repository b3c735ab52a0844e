import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { isOutdatedOnKvm } from '../../copies/entry.ts';
import { knownCopies } from '../../copies/store.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { movedOrNone } from '../../quorum-disk/movedVms.ts';
import { diskOf } from '../../quorum-disk/ownDisk.ts';
import { type KeptVm, keptVms } from '../../vmware/hosts/keptVms.ts';
import type { BackedUpVm } from './due.ts';

export interface OwnVm extends BackedUpVm {
  isActive: boolean;
  /** Folder of the repository that its disks still read from. */
  runsFrom?: string;
  /** As in `VmSpec`. */
  damage?: string;
}

/**
 * The VMs that this host backs up: those that run here, and those that are off and belong here. If a VM has
 * moved away, its new host backs it up, so no two hosts back up the same VM. The keeper also has those of VMware.
 */
export async function ownVms(host: Host): Promise<OwnVm[]> {
  const [here, kept] = await Promise.all([vmsHere(host), keptVms(host)]);
  const isTwice = ({ findings }: KeptVm): boolean => findings.some(({ id }) => id === 'vmware-vm-twice');
  const ofVmware = kept
    .filter((vm) => !vm.isSwitching && !isTwice(vm) && !here.some(({ uuid }) => uuid === vm.uuid))
    .map(({ uuid, name, power }) => ({ uuid, name, isActive: power !== 'off' }));
  return [...here, ...ofVmware];
}

async function vmsHere(host: Host): Promise<OwnVm[]> {
  const record = await knownCopies(host);
  const vms = (await host.hypervisor.vms()).filter((vm) => !isOutdatedOnKvm(record, vm));
  // Each look at the quorum disk may have to start a process.
  const disk = vms.every(({ state }) => isActive(state))
    ? undefined
    : await diskOf(host, await nodeNameOf(host));
  // Without the quorum disk we do not know which VMs have moved away, so no VM that is off counts as ours.
  const moved = disk === undefined ? undefined : await movedOrNone(disk);
  // A VM that is just leaving may be off here and already run on the other host.
  const away = moved?.flatMap(({ uuid, state }) => (state === 'cleared' ? [] : [uuid]));
  return vms
    .filter(({ incoming, persistent }) => incoming !== true && persistent)
    .filter(({ uuid, state }) => isActive(state) || away?.includes(uuid) === false)
    .map(({ uuid, name, state, spec }) => {
      const [disk] = disksFromPoints(spec.disks);
      const runsFrom = disk === undefined ? {} : { runsFrom: disk.from.repository };
      const damage = spec.damage === undefined ? {} : { damage: spec.damage };
      return { uuid, name, isActive: isActive(state), ...runsFrom, ...damage };
    });
}
