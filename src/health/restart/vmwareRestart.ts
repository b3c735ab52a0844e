import { isWithinLimit } from '../../contract/vm/replicas.ts';
import type { ClusterVmware, EsxiVm } from '../site/vmware.ts';
import { type Restart, restartByPlan } from './restart.ts';
import type { RestartSite } from './site.ts';
import type { VmPlaces } from './vmPlaces.ts';

/** The Linux host that would start a VM of VMware. `pointAt`: the time of its restore point, unless it has a replica there. */
interface OnKvm {
  kvmHost: string;
  pointAt?: number;
}

/** Where a VM of VMware could start, or why nowhere. `elseKvm`: the Linux host that takes it if none of `hosts` does. */
export type VmwareStart = { whyNot: string } | { hosts: string[]; elseKvm: string | undefined } | OnKvm;

/** The verdict on a VM of VMware, in the same order of causes as on KVM. */
export function vmwareRestart(
  vm: EsxiVm,
  places: VmPlaces,
  vmware: ClusterVmware,
  site: RestartSite,
): { restart: Restart; start: VmwareStart } {
  const byPlan = restartByPlan(vm.power === 'on' ? site.plans?.get(vm.uuid) : undefined);
  const hasReadyHost = vmware.hosts.some(
    ({ name, live, known, state }) =>
      places.hosts.includes(name) && live && known.stopped === undefined && !state?.maintenance,
  );
  const start = startOf(vm, places, vmware, hasReadyHost && byPlan !== 'no-host');
  if ('whyNot' in start) return { restart: 'unprotected', start };
  const { known, live } = vm.host;
  const isOnKvm = 'kvmHost' in start;
  if (isOnKvm && site.machines.includes(`${start.kvmHost} ${known.address}`))
    return { restart: 'unprotected', start: { whyNot: `${start.kvmHost} is the same machine.` } };
  const verdict = (): Restart => {
    if (site.obstacle !== undefined) return site.obstacle;
    if (!live || site.plans === null) return 'unknown';
    if (byPlan === 'rule') return byPlan;
    if (!(isOnKvm ? site.online.includes(start.kvmHost) : hasReadyHost)) return 'hosts-down';
    if (!isOnKvm && byPlan === 'no-host') return byPlan;
    // No lock keeps the old host away from a replica or a restore point.
    return known.board === undefined && (isOnKvm || vm.replica !== undefined) ? 'awaits-admin' : 'restarts';
  };
  return { restart: verdict(), start };
}

/** `fitsOnVmware`: true if one of its places could take the VM now. */
function startOf(
  { uuid, name, host, replica, findings }: EsxiVm,
  { hosts, reasons }: VmPlaces,
  vmware: ClusterVmware,
  fitsOnVmware: boolean,
): VmwareStart {
  if (host.known.protected !== true) return { whyNot: `Failover is off for ${host.name}.` };
  if (host.known.stopped !== undefined)
    return { whyNot: `${host.name} is in a planned stop, so its VMs are not restarted.` };
  const sameUuid = findings.find(({ id }) => id === 'vmware-same-uuid');
  if (sameUuid !== undefined) return { whyNot: sameUuid.title };
  const noRoom = vmware.problems.find(({ id, subject }) => id === 'vmware-no-room' && subject === name);
  if (noRoom !== undefined && hosts.length === 0) return { whyNot: noRoom.title };
  if (replica?.onKvm && isWithinLimit(replica)) return { kvmHost: replica.host };
  const kvmHost = replica === undefined ? vmware.settings.toKvm?.[uuid]?.to : undefined;
  const pointAt = vmware.points[uuid];
  if (!fitsOnVmware && kvmHost !== undefined && pointAt !== undefined) return { kvmHost, pointAt };
  if (hosts.length > 0) return { hosts, elseKvm: kvmHost };
  return { whyNot: kvmHost === undefined ? reasons.join(' ') : 'No restore point of this copy is known.' };
}
