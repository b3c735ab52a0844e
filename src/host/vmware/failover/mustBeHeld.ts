import type { VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { type HostStatus, type Observation, twinsOf } from './observation.ts';
/** Whether Minime takes over the autostart of a VM. Undefined if it stays as it is. Pure. */
export function mustBeHeld(
  observation: Observation,
  home: HostStatus,
  vm: VmwareVm,
  keeperUuid: string | undefined,
): boolean | undefined {
  const { settings, statuses } = observation;
  if (home.known.protected !== true || vm.uuid === keeperUuid) return false;
  const isUnlocked = vm.disks.some(({ shared }) => shared) || home.unlocked.get(vm.vmx);
  if (settings.toKvm?.[vm.uuid] !== undefined || observation.replicas.has(vm.vmx) || isUnlocked === true)
    return true;
  const all = [...statuses.values()];
  const isUnasked = ({ state, silentSince }: HostStatus): boolean =>
    state === undefined && silentSince === undefined;
  if (isUnlocked === undefined || all.some(isUnasked)) return undefined;
  if (settings.keptAutostart?.includes(vm.uuid) === true) return false;
  // Minime starts no VM beside its twin, and ESXi must not get one back that the admin takes for switched off.
  if (twinsOf(observation, vm).length > 0) return undefined;
  // Linux hosts that are VMs themselves must boot without a keeper.
  return (
    isLocal(vm, home, all) && !all.some(({ state }) => state?.vms.some(({ uuid }) => uuid === keeperUuid))
  );
}

/** True if no other host has its files. After a failure it can only be restored, and no lock guards against that copy. */
function isLocal(vm: VmwareVm, home: HostStatus, all: readonly HostStatus[]): boolean {
  const isShared = (id: string): boolean =>
    all.some((other) => other !== home && other.state?.datastores.some((store) => store.id === id));
  return home.state !== undefined && !needsOf(home.state, vm).datastores.every(isShared);
}
