/** `memory`: bytes; 0 if it stays off. `hosts`: those that can restore it. */
export interface VmToPlace {
  uuid: string;
  name: string;
  memory: number;
  hosts: readonly string[];
}

/** Leaves room for QEMU itself, and for the restore. */
const usableShare = 0.9;

/**
 * One host takes all VMs if it can, since only then they start strictly in their order. Otherwise each goes, in that order,
 * where most memory is left. `free`: bytes by host, as far as they are known.
 */
export function placeVms(
  vms: readonly VmToPlace[],
  free: ReadonlyMap<string, number>,
): { hostOf: Map<string, string>; withoutRoom: string[] } {
  const left = new Map(free);
  const roomOf = (host: string): number => left.get(host) ?? 0;
  const roomiest = (hosts: readonly string[]): string | undefined =>
    hosts.toSorted((one, other) => roomOf(other) - roomOf(one))[0];
  const total = vms.reduce((sum, { memory }) => sum + memory, 0);
  const forAll = roomiest(
    [...free.keys()].filter(
      (host) => total <= usableShare * roomOf(host) && vms.every(({ hosts }) => hosts.includes(host)),
    ),
  );
  const hostOf = new Map<string, string>();
  const withoutRoom: string[] = [];
  for (const { uuid, name, memory, hosts } of vms) {
    const host = forAll ?? roomiest(hosts);
    if (host === undefined) continue;
    hostOf.set(uuid, host);
    if (!left.has(host)) continue;
    if (memory > 0 && memory > roomOf(host)) withoutRoom.push(name);
    left.set(host, roomOf(host) - memory);
  }
  return { hostOf, withoutRoom };
}
