import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { type KeptVm, keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { isOutdatedOnKvm } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import type { BackedUpVm } from './due.ts';

export interface OwnVm extends BackedUpVm {
  isActive: boolean;
  isOnVmware?: true;
  /** Folder of the repository that its disks still read from. */
  runsFrom?: string;
  /** With `runsFrom`: tells one restore from the next. */
  copyMark?: string | undefined;
  /** As in `VmSpec`. */
  damage?: string;
}

/**
 * The VMs that this host backs up: those that run here, and those that are off and belong here. If a VM has
 * moved away, its new host backs it up, so no two hosts back up the same VM. The keeper also has those of VMware.
 * `wanted`: as for `Hypervisor.vms`.
 */
export const ownVms = async (host: Host, wanted?: string): Promise<OwnVm[]> =>
  (await sortVms(host, wanted)).own;

/** `why`: set if no job can take it here. */
type SeenVm = OwnVm & { why: string | undefined };

/** With the reason for each other VM, so that none is left out in silence. */
export async function sortVms(
  host: Host,
  wanted?: string,
): Promise<{ own: OwnVm[]; passedOver: Record<string, string> }> {
  const [here, kept] = await Promise.all([vmsHere(host, wanted), keptVms(host)]);
  const isTwice = ({ findings }: KeptVm): boolean => findings.some(({ id }) => id === 'vmware-vm-twice');
  const ofVmware = kept
    // A move makes the last backups itself.
    .filter((vm) => !vm.isSwitching && !here.some(({ uuid, why }) => uuid === vm.uuid && why === undefined))
    .map((vm) => ({
      uuid: vm.uuid,
      name: vm.name,
      isActive: vm.power !== 'off',
      isOnVmware: true as const,
      why: isTwice(vm) ? reasons.twice : undefined,
    }));
  const all: SeenVm[] = [...here, ...ofVmware];
  return {
    own: all.flatMap(({ why, ...vm }) => (why === undefined ? vm : [])),
    passedOver: Object.fromEntries(all.flatMap(({ uuid, why }) => (why === undefined ? [] : [[uuid, why]]))),
  };
}

const reasons = {
  transient: 'A transient VM has no definition. Give it one with virsh dumpxml and virsh define.',
  noDisk: 'A VM that is off is backed up only while its host has its quorum disk.',
  away: 'A VM that has moved away is backed up only by its new host.',
  twice: 'A VM that is on both VMware and KVM is backed up only on KVM.',
};

async function vmsHere(host: Host, wanted?: string): Promise<SeenVm[]> {
  const record = await knownCopies(host);
  const vms = (await host.hypervisor.vms(wanted)).filter((vm) => !isOutdatedOnKvm(record, vm));
  // Each look at the quorum disk may have to start a process.
  const disk = vms.every(({ state }) => isActive(state))
    ? undefined
    : await diskOf(host, await nodeNameOf(host));
  // Without the quorum disk we do not know which VMs have moved away, so no VM that is off counts as ours.
  const moved = disk === undefined ? undefined : await movedOrNone(disk);
  // A VM that is just leaving may be off here and already run on the other host.
  const away = moved?.flatMap(({ uuid, state }) => (state === 'cleared' ? [] : [uuid]));
  const whyOff = (uuid: string): string | undefined =>
    away === undefined ? reasons.noDisk : away.includes(uuid) ? reasons.away : undefined;
  return vms
    .filter(({ incoming }) => incoming !== true)
    .map(({ uuid, name, state, spec, persistent }) => {
      const why = persistent ? (isActive(state) ? undefined : whyOff(uuid)) : reasons.transient;
      const [disk] = disksFromPoints(spec.disks);
      const runsFrom = disk === undefined ? {} : { runsFrom: disk.from.repository, copyMark: spec.copyMark };
      const damage = spec.damage === undefined ? {} : { damage: spec.damage };
      return { uuid, name, isActive: isActive(state), ...runsFrom, ...damage, why };
    });
}
