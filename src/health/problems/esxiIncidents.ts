import type { FailedOverVm } from '../../contract/cluster/failover.ts';
import { type Failover, selectFailovers } from '../site/failovers.ts';
import { memoize } from '../site/memoize.ts';
import { type ClusterVmware, type EsxiHost, runsNow, selectVmware } from '../site/vmware.ts';
import type { Incident, IncidentVm } from './incidents.ts';
import { selectVmwareProblems } from './vmwareProblems.ts';

let last: Record<string, Incident[]> = {};

/**
 * By cluster key, newest first. The incident of an ESXi host lasts until it answers again and none of its VMs is down:
 * they do not move home. The same object while only load figures change.
 */
export const selectEsxiIncidents = memoize(
  [selectVmware, selectFailovers, selectVmwareProblems] as const,
  (sites, failovers, problems): Record<string, Incident[]> => {
    const down = new Set(problems.flatMap(({ finding }) => finding.down?.map(({ uuid }) => uuid) ?? []));
    const now = Object.fromEntries(
      Object.entries(sites).map(([key, site]) => [key, incidentsOf(site, failovers[key] ?? [], down)]),
    );
    if (JSON.stringify(now) !== JSON.stringify(last)) last = now;
    return last;
  },
);

function incidentsOf(
  site: ClusterVmware,
  failovers: readonly Failover[],
  down: ReadonlySet<string>,
): Incident[] {
  if (site.keeper === null) return [];
  // Hosts and VMs that failed again belong to the later incident.
  const [seenHosts, seenVms] = [new Set<string>(), new Set<string>()];
  // A later record omits a VM that the admin has left off.
  const hasFailedSince = ({ host, home }: FailedOverVm): boolean =>
    host !== undefined && host !== home && seenHosts.has(host);
  return failovers
    .filter(({ ofVmware }) => ofVmware)
    .sort((a, b) => b.begun - a.begun)
    .flatMap((failover): Incident[] => {
      const { id: key, failed: hosts, kind, details, state } = failover;
      const host = site.hosts.find(({ name }) => hosts.includes(name));
      if (host === undefined) return [];
      const absent = !seenHosts.has(host.name) && isStillGone(host, failover) ? hosts : [];
      const told = details?.vms.filter((vm) => !seenVms.has(vm.uuid) && !hasFailedSince(vm)) ?? [];
      seenHosts.add(host.name);
      for (const { uuid } of told) seenVms.add(uuid);
      if (kind !== 'failover' || details === undefined) return [];
      const vms = told.map((vm) => vmNow(vm, down, absent.length > 0 && !runsAnywhere(site, vm.uuid)));
      // A keeper is connected, and continues whatever has not ended.
      const stage = state === 'ended' ? 'over' : 'restarting';
      const isOver = stage === 'over' && absent.length === 0 && vms.every((vm) => vm.state !== 'down');
      return isOver ? [] : [{ key, hosts, absent, stage, unfenced: null, failover, vms }];
    });
}

/** False if it has booted since this failover, or is silent on purpose. */
const isStillGone = ({ silent, lastSeen, state, known }: EsxiHost, { begun }: Failover): boolean =>
  (silent !== undefined || (lastSeen ?? begun) < begun) &&
  (state?.bootedAt ?? 0) <= begun &&
  (known.stopped?.at ?? 0) <= begun;

const runsAnywhere = ({ vms, moves }: ClusterVmware, uuid: string): boolean =>
  vms.some((vm) => vm.uuid === uuid && runsNow(vm)) ||
  moves.some((move) => move.uuid === uuid && move.phase === 'moved' && move.error === undefined);

/** `down`: the VMs that the keeper still wants to start. `isMissing`: neither its host is back, nor does it run. */
function vmNow(told: FailedOverVm, down: ReadonlySet<string>, isMissing: boolean): IncidentVm {
  const { uuid, name, home, reasons, why, outcome, host, runningAt: since, startingOn, byRule } = told;
  const vm = { uuid, name, home, reasons, why, holder: null };
  if (outcome === 'running' || outcome === 'running-elsewhere')
    return { ...vm, state: (host ?? home) === home ? 'home' : 'away', on: host, since };
  if (startingOn !== undefined) return { ...vm, state: 'starting', on: startingOn };
  if (outcome === 'pending') return { ...vm, state: 'waiting' };
  if (byRule === true) return { ...vm, state: 'ruled' };
  if (down.has(uuid)) return { ...vm, state: 'down' };
  // Its start on KVM has failed, for example.
  return isMissing ? { ...vm, state: 'down', isGivenUp: true } : { ...vm, state: 'off' };
}
