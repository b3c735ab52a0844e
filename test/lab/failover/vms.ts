/** VMs by their home host. */
export const homes = {
  n1: ['db', 'web', 'mail'],
  n2: ['wiki'],
  n3: ['files'],
} as const;
export const vmNames = Object.values(homes).flat();
export type VmName = (typeof vmNames)[number];

const homesByVm = new Map<VmName, string>(
  Object.entries(homes).flatMap(([home, vms]) => vms.map((vm) => [vm, home] as const)),
);
export const homeOf = (vm: VmName): string => homesByVm.get(vm) ?? '';
