import ipaddr from 'ipaddr.js';
import type { HostFacts } from '../../../../contract/deployment/deployment.ts';

/** A network that every selected host is on, with the address of each host. */
export interface CommonNetwork {
  /** Network address and prefix length, e.g. "10.0.1.0/24". */
  network: string;
  addresses: Record<string, string>;
  /** Name of the interface. Null if it differs between the hosts. */
  interface: string | null;
}

/** Minime proposes no more links than this. The admin can add up to eight. */
const PROPOSED = 4;

/**
 * Networks that suit the heartbeat, best first. Those over which the console reaches the hosts come last,
 * since they carry more traffic. IPv6 networks are proposed only if there is no common IPv4 network.
 */
export function commonNetworks(facts: HostFacts[], consoleAddresses: string[]): CommonNetwork[] {
  const all = facts.map((host) => networksOf(host));
  const [first] = all;
  if (first === undefined || facts.length < 2) return [];
  const common = [...first.keys()].flatMap((network) => {
    const places = all.map((networks) => networks.get(network));
    if (places.some((place) => place === undefined)) return [];
    const addresses = places.flatMap((place) => (place === undefined ? [] : [place.address]));
    // Two hosts with the same address: each has a private bridge, like libvirt's 192.168.122.1.
    if (new Set(addresses).size !== addresses.length) return [];
    const interfaces = new Set(places.map((place) => place?.interface));
    return [
      {
        network,
        addresses: Object.fromEntries(facts.map((host, index) => [host.hostId, addresses[index] ?? ''])),
        interface: interfaces.size === 1 ? (places[0]?.interface ?? null) : null,
      },
    ];
  });
  const ipv4 = common.filter(({ network }) => !network.includes(':'));
  const managed = (network: CommonNetwork) =>
    Object.values(network.addresses).some((address) => consoleAddresses.includes(address));
  return (ipv4.length > 0 ? ipv4 : common).toSorted((a, b) => Number(managed(a)) - Number(managed(b)));
}

export function proposedNetworks(facts: HostFacts[], consoleAddresses: string[]): CommonNetwork[] {
  return commonNetworks(facts, consoleAddresses).slice(0, PROPOSED);
}

function networksOf(host: HostFacts): Map<string, { address: string; interface: string }> {
  const networks = new Map<string, { address: string; interface: string }>();
  for (const { address, prefix, interface: name } of host.addresses) {
    const network = networkOf(address, prefix);
    if (network !== null && !networks.has(network)) networks.set(network, { address, interface: name });
  }
  return networks;
}

/** The network of an address. Null if other hosts cannot reach the address. */
export function networkOf(address: string, prefix: number): string | null {
  if (!ipaddr.IPv6.isValid(address) && !ipaddr.IPv4.isValidFourPartDecimal(address)) return null;
  const parsed = ipaddr.parse(address);
  const [family, longest] = parsed.kind() === 'ipv6' ? [ipaddr.IPv6, 127] : [ipaddr.IPv4, 31];
  if (prefix < 1 || prefix > longest || ['loopback', 'linkLocal', 'unspecified'].includes(parsed.range()))
    return null;
  return `${family.networkAddressFromCIDR(`${address}/${prefix}`).toNormalizedString()}/${prefix}`;
}
