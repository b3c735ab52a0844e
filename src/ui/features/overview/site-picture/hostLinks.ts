import type { Cluster } from '../../../../health/site/clusters.ts';
import { memoizeByObject } from '../../../../health/site/memoize.ts';

export interface HostLink {
  link: number;
  state: 'up' | 'partial' | 'down' | 'unknown';
}

/** The hosts at the other ends of one host's link. */
interface Ends {
  reached: Set<string>;
  missed: Set<string>;
}

/**
 * The state of each host's heartbeat links, by the name of the host. Both ends report a broken connection, but the
 * picture should point at the cable to look at. So a host whose link reaches nobody takes the blame alone.
 */
export const hostLinks = memoizeByObject((cluster: Cluster): Map<string, HostLink[]> => {
  const offline = new Set(cluster.view.members.flatMap(({ name, online }) => (online ? [] : name)));
  const numbers = new Set(cluster.hosts.flatMap(({ view }) => view?.links.map(({ link }) => link) ?? []));
  const links = [...numbers].sort((a, b) => a - b).map((link) => ({ link, ends: endsOn(link, cluster) }));
  return new Map(
    cluster.hosts.map(({ name }) => [
      name,
      links.map(({ link, ends }) => ({ link, state: stateOf(name, ends, offline) })),
    ]),
  );
});

/** Counts only what live hosts report. */
function endsOn(number: number, { hosts }: Cluster): Map<string, Ends> {
  const ends = new Map<string, Ends>(
    hosts.map(({ name }) => [name, { reached: new Set(), missed: new Set() }]),
  );
  for (const { name, host, view } of hosts) {
    if (host?.freshness !== 'live') continue;
    for (const { peer, connected } of view?.links.find(({ link }) => link === number)?.peers ?? []) {
      const side = connected ? 'reached' : 'missed';
      ends.get(name)?.[side].add(peer);
      ends.get(peer)?.[side].add(name);
    }
  }
  return ends;
}

function stateOf(
  name: string,
  ends: ReadonlyMap<string, Ends>,
  offline: ReadonlySet<string>,
): HostLink['state'] {
  const { reached, missed = [] } = ends.get(name) ?? {};
  // A host that is off says nothing about the link of one that is on.
  const others = [...missed].filter((peer) => offline.has(name) || !offline.has(peer));
  if (!reached?.size) return others.length > 0 ? 'down' : 'unknown';
  return others.some((peer) => ends.get(peer)?.reached.size) ? 'partial' : 'up';
}
