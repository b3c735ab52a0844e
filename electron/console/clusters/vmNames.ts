import { isOutdated } from '../../../src/contract/vm/copies.ts';
import type { Sessions } from '../sessions/sessions.ts';

/** Looks up the name of a VM, or gives its UUID. `node` tells clones with one UUID on VMware hosts apart. */
export function vmNames(sessions: Sessions): (uuid: string, node?: string) => string {
  const names = new Map(
    sessions
      .views()
      .flatMap(({ sections: { vms, vmware } }) => [
        ...(vmware?.keeper?.hosts.flatMap(
          ({ name, state }) => state?.vms.map((vm) => ({ vm, node: name })) ?? [],
        ) ?? []),
        ...(vms?.vms.map((vm) => ({ vm, node: '' })) ?? []),
      ])
      // The last name counts, and the VM may have been renamed since a copy became outdated.
      .sort((a, b) => Number(isOutdated(b.vm)) - Number(isOutdated(a.vm)))
      .flatMap(({ vm, node }) => [vm.uuid, `${vm.uuid} ${node}`].map((key) => [key, vm.name] as const)),
  );
  return (uuid, node) => names.get(`${uuid} ${node}`) ?? names.get(uuid) ?? uuid;
}
