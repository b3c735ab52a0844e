import type { Heartbeat } from '../../../contract/cluster/heartbeats.ts';
import type { Cluster } from '../../../health/site/clusters.ts';

/** The heartbeats in one shared folder, or on one serial cable. */
export interface HeartbeatPlace {
  via: Heartbeat['via'];
  /** The folder, or the two hosts. */
  name: string;
  /** Hosts that some live host hears there. */
  beating: string[];
  /** Hosts that a live host listens to, and does not hear. */
  silent: string[];
  /** Hosts that no live host can listen to now. */
  unknown: string[];
}

/** What live hosts hear on the storage and on serial cables. */
export function otherHeartbeats({ hosts }: Cluster): HeartbeatPlace[] {
  const heard = hosts.flatMap(({ name: listener, host, view }) =>
    (view?.heartbeats ?? []).map((one) => ({
      ...one,
      name: one.via === 'storage' ? one.place : [listener, one.host].sort().join(' – '),
      state: host?.freshness === 'live' ? one.state : 'unreadable',
    })),
  );
  const places = new Map(heard.map(({ via, name }) => [name, via]));
  return [...places]
    .map(([name, via]) => {
      const there = heard.filter((one) => one.name === name);
      const senders = [...new Set(there.map(({ host }) => host))].sort();
      const isAny = (host: string, ...states: string[]): boolean =>
        there.some((one) => one.host === host && states.includes(one.state));
      const beating = senders.filter((host) => isAny(host, 'beating'));
      const silent = senders.filter((host) => !beating.includes(host) && isAny(host, 'stopped', 'missing'));
      const unknown = senders.filter((host) => !beating.includes(host) && !silent.includes(host));
      return { via, name, beating, silent, unknown };
    })
    .sort((a, b) => b.via.localeCompare(a.via) || a.name.localeCompare(b.name));
}
