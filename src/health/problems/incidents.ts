import type { FailedOverVm, Why } from '../../contract/cluster/failover.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { type Cluster, isPaused, selectClusters } from '../site/clusters.ts';
import { selectEvents } from '../site/events.ts';
import {
  awaitsFailover,
  type Failover,
  latestVmRecords,
  selectFailovers,
  selectUnfenced,
  type UnfencedHost,
} from '../site/failovers.ts';
import { isWaiting } from '../site/leftVms.ts';
import { memoize } from '../site/memoize.ts';
import { selectVmRows, type VmRow, vmRowsOf } from '../site/vms.ts';

/**
 * | state | |
 * |---|---|
 * | `home` | it runs on its home host |
 * | `off` | it does not run, and need not |
 * | `away` | it runs on `on` |
 * | `starting` | it is being started on `on` |
 * | `waiting` | its turn has not come yet |
 * | `down` | it should run, but no host could start it |
 * | `ruled` | a rule of the policy keeps it down |
 */
export interface IncidentVm {
  uuid: string;
  name: string;
  home: string;
  state: 'home' | 'off' | 'away' | 'starting' | 'waiting' | 'down' | 'ruled';
  on?: string | undefined;
  /** When it started running there. */
  since?: number | undefined;
  reasons: string[];
  /** Absent if its host has an older version. */
  why?: Why | undefined;
  nextTry?: number;
  /** Set if only a backup can bring it back. */
  isLost?: true;
  /** Set for a VM of an ESXi host that is down, and that the keeper does not try to start any more. */
  isGivenUp?: true;
  /** The host that can start it. Null if no such host is connected. */
  holder: string | null;
}

/**
 * - `waiting`: nothing is started until the host is confirmed to be off.
 * - `restarting`: its VMs are being started elsewhere.
 * - `interrupted`: the failover has not finished, and no connected host continues it.
 * - `over`: the failover has ended.
 * - `gone`: the hosts are off and there is no failover: it is about to begin, or there is nothing to start.
 */
export type IncidentStage = 'waiting' | 'restarting' | 'interrupted' | 'over' | 'gone';

/** Hosts that failed together, and everything that followed. */
export interface Incident {
  /** Does not change until the hosts are back. */
  key: string;
  hosts: string[];
  /** Hosts that are still not members. */
  absent: string[];
  stage: IncidentStage;
  /** Set while `stage` is `waiting`. */
  unfenced: UnfencedHost | null;
  /** The first failover. Null if there is none yet. */
  failover: Failover | null;
  vms: IncidentVm[];
}

/**
 * By cluster key, newest first. An incident lasts until all its hosts are back and all their VMs are home.
 */
export const selectIncidents = memoize(
  [selectClusters, selectUnfenced, selectFailovers, selectEvents, selectVmRows] as const,
  (clusters, unfenced, failovers, events, rows): Record<string, Incident[]> =>
    Object.fromEntries(
      clusters.map((cluster) => {
        const { key } = cluster;
        if (cluster.viewFrom.freshness !== 'live' || isPaused(cluster)) return [key, []];
        const returns = (events[key] ?? []).filter(
          ({ kind }) => kind === 'host-returned' || kind === 'rejoined',
        );
        const own = vmRowsOf(rows, key);
        const waiting = unfenced[key] ?? [];
        // Hosts and VMs that failed again later belong to the later incident.
        const known = new Set<string>();
        const outages = outagesOf(failovers[key] ?? [], returns)
          .map((outage) => incidentOf(outage, cluster, own, known))
          .filter((incident) => !isOver(incident))
          // These hosts were lost again, and the new failover has not begun.
          .filter(({ hosts }) => !hosts.every((host) => waiting.some(({ name }) => name === host)));
        const all = [...waiting.map((host) => waitingFor(host, own)), ...outages];
        // A host that answers is up, whatever the others report.
        const off = cluster.hosts
          .filter(({ member, host }) => member?.online === false && host?.freshness !== 'live')
          .filter(({ name }) => all.every(({ absent }) => !absent.includes(name)));
        const begins = off
          .filter((host) => awaitsFailover(host, cluster.view, failovers[key] ?? []))
          .map(({ name }) => ({ ...withoutFailover([name]), vms: vmsWaitingFor(name, own) }))
          .filter(({ vms }) => vms.length > 0)
          .map((incident): Incident => ({ ...incident, stage: 'restarting' }));
        const gone = off
          .map(({ name }) => name)
          .filter((name) => begins.every(({ hosts }) => !hosts.includes(name)));
        return [key, [...all, ...begins, ...(gone.length === 0 ? [] : [withoutFailover(gone)])]];
      }),
    ),
);

interface Return {
  host?: string | undefined;
  at: number;
}

/** Groups the failovers of a host, newest first, as long as it did not return in between. */
export function outagesOf(failovers: readonly Failover[], returns: readonly Return[]): Failover[][] {
  const all = [...failovers].sort((a, b) => b.begun - a.begun);
  const rejoins = all.filter(({ kind }) => kind === 'rejoin');
  const isBack = (host: string, from: number, to: number): boolean =>
    [
      ...returns.filter((one) => one.host === host),
      ...rejoins.filter(({ failed }) => failed.includes(host)).map(({ begun: at }) => ({ at })),
    ].some(({ at }) => at > from && at < to);
  const outages: Failover[][] = [];
  for (const failover of all) {
    if (failover.kind !== 'failover' || failover.ofVmware === true || failover.details === undefined)
      continue;
    const [host = ''] = failover.failed;
    const later = outages.find((outage) => {
      const first = outage.at(-1);
      return first?.failed.includes(host) === true && !isBack(host, failover.begun, first.begun);
    });
    if (later === undefined) outages.push([failover]);
    else later.push(failover);
  }
  return outages;
}

function waitingFor(host: UnfencedHost, rows: readonly VmRow[]): Incident {
  const { name } = host;
  const vms = vmsWaitingFor(name, rows);
  return { key: name, hosts: [name], absent: [name], stage: 'waiting', unfenced: host, failover: null, vms };
}

/** The VMs that ran on a host when it was lost, as long as no failover has recorded anything about them. */
export const vmsWaitingFor = (host: string, rows: readonly VmRow[]): IncidentVm[] =>
  rows
    .filter(({ live, shown, left }) =>
      left === null
        ? !live && shown.host.name === host && isActive(shown.vm.state)
        : left.home === host && isWaiting(left),
    )
    .map(({ uuid, name }) => ({ uuid, name, home: host, state: 'waiting', reasons: [], holder: null }));

const withoutFailover = (hosts: string[]): Incident => ({
  ...{ key: hosts.join(' '), hosts, absent: hosts },
  ...{ stage: 'gone', unfenced: null, failover: null, vms: [] },
});

/** `known` holds the hosts and VMs of later incidents. Those of this one are added to it. */
function incidentOf(
  outage: readonly Failover[],
  { view }: Cluster,
  rows: readonly VmRow[],
  known: Set<string>,
): Incident {
  const first = outage.at(-1) ?? null;
  const hosts = [...new Set(outage.flatMap(({ failed }) => failed))].sort();
  const members = new Map(view.members.map(({ name, online }) => [name, online]));
  const absent = hosts.filter((host) => members.get(host) === false && !known.has(host));
  for (const host of hosts) known.add(host);
  /** A VM of another home went down with a failed host, so its own home cannot report on it. */
  const isBack = (home: string): boolean | null => {
    const online = members.get(home);
    if (online === undefined) return null;
    return hosts.includes(home) ? online : absent.length === 0;
  };
  const byUuid = new Map(rows.map((row) => [row.uuid, row]));
  const told = [...latestVmRecords(outage).values()].filter(({ uuid }) => !known.has(uuid));
  for (const { uuid } of told) known.add(uuid);
  const states = outage.map(({ state }) => state);
  return {
    key: first?.id ?? '',
    hosts,
    absent,
    stage: states.includes('running') ? 'restarting' : states[0] === 'interrupted' ? 'interrupted' : 'over',
    unfenced: null,
    failover: first,
    vms: told.map((vm) => vmNow(vm, byUuid.get(vm.uuid), isBack(vm.home))),
  };
}

/**
 * What the failover record says, unless a host has newer data. `isBack`: true if the home host is a member
 * again, null if it was removed from the cluster.
 */
function vmNow(told: FailedOverVm, row: VmRow | undefined, isBack: boolean | null): IncidentVm {
  const { uuid, name, home, reasons, runningAt: since, nextTry, startingOn, isLost, why } = told;
  const vm = {
    ...{ uuid, name, home, reasons, holder: row?.left?.holder.name ?? null },
    ...(nextTry === undefined ? {} : { nextTry }),
    ...(isLost === undefined ? {} : { isLost }),
    ...(why === undefined ? {} : { why }),
  };
  const runs = (on: string): IncidentVm => ({
    ...vm,
    ...(on === home || isBack === null ? { state: 'home' } : { state: 'away' }),
    ...{ on, reasons: [] },
    ...(since === undefined ? {} : { since }),
  });
  const [there] = row?.live === true ? row.runningOn : [];
  if (there !== undefined) return runs(there.name);
  // The home host is back, or an admin has switched the VM off elsewhere: the host's own report counts from
  // now on. A VM that never ran elsewhere is only being started there.
  const isKnown = row?.live === true && row.left === null && (isBack === true || told.host !== undefined);
  if ((isKnown || isBack === true) && startingOn === undefined && told.outcome !== 'pending')
    return told.host === undefined || isKnown ? { ...vm, state: 'off' } : runs(told.host);
  if (startingOn !== undefined) return { ...vm, state: 'starting', on: startingOn };
  switch (told.outcome) {
    case 'running':
    case 'running-elsewhere':
      return told.host === undefined ? { ...vm, state: 'home' } : runs(told.host);
    case 'pending':
      return { ...vm, state: 'waiting' };
    case 'not-wanted':
      return { ...vm, state: 'off' };
    case 'stays-down':
    case 'refused':
      // The VM has left the cluster with its host, so the record says nothing about it any more.
      if (isBack === null && row === undefined) return { ...vm, state: 'off' };
      return { ...vm, state: told.byRule === true ? 'ruled' : 'down' };
  }
}

const isOver = ({ stage, absent, vms }: Incident): boolean =>
  stage !== 'restarting' &&
  absent.length === 0 &&
  vms.every(({ state }) => state === 'home' || state === 'off' || state === 'ruled');
