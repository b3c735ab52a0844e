import type { Sessions } from '../sessions/sessions.ts';

/** Returns a function from uuid to name. If no host reports the VM, its name is the uuid. */
export function vmNames(sessions: Sessions): (uuid: string) => string {
  const names = new Map(
    sessions
      .views()
      .flatMap(({ sections: { vms, vmware } }) => [
        ...(vmware?.keeper?.hosts.flatMap(({ state }) => state?.vms ?? []) ?? []),
        ...(vms?.vms ?? []),
      ])
      .map((vm) => [vm.uuid, vm.name]),
  );
  return (uuid) => names.get(uuid) ?? uuid;
}
