/** Number of heartbeat links of each embedded host. */
export const linkCount = 2;
export const links: readonly number[] = Array.from({ length: linkCount }, (_, link) => link);

/** Heartbeat networks, from the address ranges reserved for documentation, so nothing listens there. */
const networks = ['192.0.2', '198.51.100'];
export const networkPrefix = 24;
export const addressOf = (index: number, link: number): string => `${networks[link] ?? ''}.${index + 1}`;

/** The host and link of an address: the reverse of `addressOf`. */
export function placeOf(address: string): { index: number; link: number } | undefined {
  const [, network = '', last = ''] = /^(.*)\.(\d+)$/.exec(address) ?? [];
  const link = networks.indexOf(network);
  return link === -1 ? undefined : { index: Number(last) - 1, link };
}

/** Which hosts can reach each other, and over which links. */
export class Network {
  /** Hosts that still reach the ESXi hosts while they are split off. */
  readonly keepsGateway = new Set<string>();
  isWitnessUp = true;
  /** The side of each host in a partition. Hosts without an entry are all on the same side. */
  readonly #sides = new Map<string, number>();
  readonly #cutLinks = new Set<string>();
  /** By host: those whose calls its firewall drops. The cluster engine is not affected. */
  readonly #unheard = new Map<string, ReadonlySet<string>>();
  #nextSide = 1;

  /** Separates these hosts from all others. They can still reach each other. */
  part(hosts: readonly string[]): void {
    const side = this.#nextSide++;
    for (const host of hosts) this.#sides.set(host, side);
  }

  /** Cuts one link, of one host or of all. */
  cutLink(link: number, host?: string): void {
    this.#cutLinks.add(nameOf(link, host));
  }

  mendLink(link: number, host: string): void {
    this.#cutLinks.delete(nameOf(link, host));
  }

  /** The firewall of `host` drops the calls of these hosts. */
  closePort(host: string, to: readonly string[]): void {
    this.#unheard.set(host, new Set([...(this.#unheard.get(host) ?? []), ...to]));
  }

  openPort(host: string): void {
    this.#unheard.delete(host);
  }

  reachesWitness(host: string): boolean {
    return this.isWitnessUp && (this.keepsGateway.has(host) || this.connected(host, 'the gateway'));
  }

  /** True if a call from one host reaches the other. */
  hears(host: string, from: string): boolean {
    return this.connected(from, host) && this.#unheard.get(host)?.has(from) !== true;
  }

  mend(): void {
    this.#unheard.clear();
    this.#sides.clear();
    this.#cutLinks.clear();
  }

  faults(): NetworkFaults {
    const sides = new Map<number, string[]>();
    for (const [host, side] of this.#sides) sides.set(side, [...(sides.get(side) ?? []), host]);
    const cutLinks = [...this.#cutLinks].map((name) => {
      const [link, host = ''] = name.split(' ');
      return { link: Number(link), host };
    });
    return { sides: [...sides.values()], cutLinks };
  }

  linkUp(link: number, a: string, b: string): boolean {
    if ((this.#sides.get(a) ?? 0) !== (this.#sides.get(b) ?? 0)) return false;
    if (this.#cutLinks.size === 0) return true;
    return ![nameOf(link), nameOf(link, a), nameOf(link, b)].some((name) => this.#cutLinks.has(name));
  }

  connected(a: string, b: string): boolean {
    if (a === b) return true;
    return links.some((link) => this.linkUp(link, a, b));
  }
}

/** The current faults, in a form that can be saved. */
export interface NetworkFaults {
  /** The sides of a partition. Hosts reach only those on their own side. */
  sides: string[][];
  cutLinks: { link: number; host: string }[];
}

const nameOf = (link: number, host = ''): string => `${link} ${host}`;
