import { isIPv6, SocketAddress } from 'node:net';
import type { Probe } from '../facts/probe.ts';

export interface Ports {
  protocol: 'tcp' | 'udp';
  first: number;
  last: number;
}

/** Ports that one address may reach. */
export interface Opening extends Ports {
  source: string;
}

export interface Rule extends Opening {
  /** Only in firewalld. */
  zone?: string;
  /** Minime's rules carry a mark, so that no list of them can get lost or out of date. */
  isOurs: boolean;
}

/** One list of rules in a firewall. firewalld has two: the one in force, and the one for its next start. */
export interface RuleList {
  id: string;
  title: string;
  /** A firewall that is off gets no rules, but loses those that the cluster no longer needs. */
  isActive: boolean;
  /** Minime's rules, and those of the admin that one of Minime's would replace. */
  read(probe: Probe): Promise<Rule[]>;
  /** `target`: this host's address on the link that the source is on. */
  rulesFor(opening: Opening, target: string): Rule[];
  /** Shell commands. Each is safe to repeat. */
  commands(change: 'add' | 'remove', rules: readonly Rule[]): string[];
}

export const rangeOf = ({ first, last }: Pick<Ports, 'first' | 'last'>, separator: string): string =>
  first === last ? String(first) : `${first}${separator}${last}`;

/** An IPv6 address has many spellings, and tools print the shortest. */
export const shortest = (address: string): string =>
  isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address;

const keyOf = (rule: Rule): string =>
  [rule.zone, rule.source, rule.protocol, rule.first, rule.last].join(' ');

export function without(rules: readonly Rule[], others: readonly Rule[]): Rule[] {
  const keys = new Set(others.map(keyOf));
  return rules.filter((rule) => !keys.has(keyOf(rule)));
}

/** From a pattern with the groups `source`, `protocol`, `first` and perhaps `last`. */
export const openingOf = ({
  source = '',
  protocol,
  first,
  last = first,
}: Record<string, string>): Opening => ({
  source,
  protocol: protocol === 'udp' ? 'udp' : 'tcp',
  first: Number(first),
  last: Number(last),
});
