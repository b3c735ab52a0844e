import type { VmNic } from './hypervisor.ts';

/** The names by which hosts tell each other of the networks of a VM, as in `DeadUplink`. */
export const networksOf = (nics: readonly VmNic[]): string[] => [
  ...new Set(
    nics.flatMap((nic) => {
      if (nic.kind === 'bridge') return `bridge ${nic.bridge}`;
      if (nic.kind === 'network') return `network ${nic.network}`;
      return nic.kind === 'direct' ? `card ${nic.interface}` : [];
    }),
  ),
];

export interface Uplinks {
  /**
   * The cards through which this network of `networksOf` leaves the host, if none of them has a carrier. Undefined
   * if one has, if the network has no uplink, or if that cannot be told.
   */
  deadCards(network: string): Promise<string[] | undefined>;
}
