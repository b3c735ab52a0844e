import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { type PeerRoute, routesToPeer } from '../ssh/ssh.ts';

/*
 * The rule for bulk traffic, which is the memory and the disks of VMs. A host whose heartbeat drowns in it is
 * fenced. So it takes another link than Corosync, and where it shares Corosync's network card, it gets a limit.
 * Pure.
 */

/** The ways to another host, in the order to try them. Corosync takes the first link that is up. */
export const bulkRoutes = (config: HostConfig | undefined, node: string): PeerRoute[] =>
  routesToPeer(config, node).reverse();

/**
 * One address of another host on each link that Corosync uses now. Empty for a single host.
 *
 * `connected`: for each host, the links to it that are up. knet chooses for each host by itself, so one broken
 * cable puts Corosync on two links. It returns to the first link at any moment. If it tells nothing, all count.
 */
export function corosyncAddresses(
  config: HostConfig | undefined,
  connected: readonly (readonly number[])[],
): string[] {
  const other = Object.keys(config?.dispatch?.hosts ?? {}).find((name) => name !== config?.nodeName);
  const used = [0, ...connected.map((links) => Math.min(...links))];
  return (other === undefined ? [] : routesToPeer(config, other))
    .filter((_, link) => connected.length === 0 || used.includes(link))
    .map(({ address }) => address);
}

/** A physical network card, below any VLAN, bond or bridge. `mbit`: undefined if the kernel does not tell. */
export interface Card {
  name: string;
  mbit: number | undefined;
}

export interface Situation {
  /** The cards through which the transfer may leave. Undefined if that is not known. */
  cards: readonly Card[] | undefined;
  /** The same for each link that Corosync uses. */
  ofCorosync: readonly (readonly Card[] | undefined)[];
  hosts: number;
}

const assumedMbit = 1000;
const bytesPerMbit = 125_000;

/**
 * Bytes per second for all transfers of a host that share a card with Corosync. Undefined if this one does not.
 * One connection uses only one card of a bond, so the slowest counts.
 */
export function budgetOf({ cards, ofCorosync, hosts }: Situation): number | undefined {
  const isShared = (theirs: readonly Card[] | undefined): boolean =>
    cards === undefined ||
    theirs === undefined ||
    theirs.some(({ name }) => cards.some((card) => card.name === name));
  if (!ofCorosync.some(isShared)) return undefined;
  const speeds = (cards ?? []).flatMap(({ mbit }) => mbit ?? []);
  // A host cannot slow down the migrations that it receives, so there must be room for two at once.
  const percent = hosts > 2 ? 40 : 60;
  return ((speeds.length === 0 ? assumedMbit : Math.min(...speeds)) * bytesPerMbit * percent) / 100;
}

/** The limit of one transfer: an equal part of the budget, or all that the others leave. `others`: their rates. */
export const shareOf = (budget: number, others: readonly number[]): number =>
  Math.max(
    budget / (others.length + 1),
    others.reduce((left, rate) => left - rate, budget),
  );
