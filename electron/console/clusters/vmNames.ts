import { isOutdated } from '../../../src/contract/vm/copies.ts';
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
      // The last name counts, and the VM may have been renamed since a copy became outdated.
      .sort((a, b) => Number(isOutdated(b)) - Number(isOutdated(a)))
      .map((vm) => [vm.uuid, vm.name]),
  );
  return (uuid) => names.get(uuid) ?? uuid;
}
