import type { Policy } from '../../contract/cluster/policy.ts';
import type { VmwareSection, VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import { isOutdated } from '../../contract/vm/copies.ts';
import { isWithinLimit } from '../../contract/vm/replicas.ts';
import type { ClusterInput, PlanHost, PlanVm } from '../input.ts';
import { placesOf, type SiteHost } from './places.ts';

type Site = Pick<VmwareSection, 'settings' | 'keeper'>;

export function siteHosts({ settings, keeper }: Site): SiteHost[] {
  const views = new Map(keeper?.hosts.map((view) => [view.name, view]));
  return settings.hosts.map((known) => {
    const { state, silent } = views.get(known.name) ?? {};
    return { ...known, state, silent };
  });
}

/** The ESXi hosts and their running VMs, for the planner. Of two VMs with one UUID, that of a host which answers counts. */
export function vmwarePlanInput(site: Site, policy: Policy): ClusterInput {
  const all = siteHosts(site);
  const vms = new Map<string, PlanVm>();
  for (const home of [...all.filter(({ silent }) => !silent), ...all.filter(({ silent }) => silent)])
    for (const vm of runningOn(home))
      if (!vms.has(vm.uuid) && !isOutdated(vm)) vms.set(vm.uuid, planVm(vm, home, all));
  return { hosts: all.map(planHost), vms: [...vms.values()], policy };
}

const runningOn = ({ state }: SiteHost): VmwareVmView[] =>
  state?.vms.filter(({ valid, power }) => valid && power === 'on') ?? [];

function planVm(vm: VmwareVmView, home: SiteHost, all: readonly SiteHost[]): PlanVm {
  const { uuid, name, memory, vcpus, cpuMhz } = vm;
  const { unprotected, hosts, replica } = placesOf(vm, home, all);
  const { mhz = 0, cores = 0 } = home.state?.cpu ?? {};
  return {
    uuid,
    name,
    memory,
    vcpus,
    replica,
    unprotected,
    host: home.name,
    cpuPercent: mhz === 0 ? undefined : (100 * cpuMhz * cores) / mhz,
    excludedHosts: hosts.flatMap(({ host, whyNot }) =>
      whyNot === undefined ? [] : { host, reason: whyNot },
    ),
  };
}

export function planHost(host: SiteHost): PlanHost {
  const { memory = { total: 1, used: 0 }, cpu = { cores: 1, mhz: 0, usedMhz: 0 } } = host.state ?? {};
  // ESXi counts only the memory that a guest has touched so far.
  const promised = runningOn(host).reduce((sum, vm) => sum + vm.memory, 0);
  const unavailable = whyUnavailable(host);
  return {
    name: host.name,
    memoryTotal: Math.max(1, memory.total),
    memoryFree: Math.max(0, memory.total - Math.max(memory.used, promised)),
    cores: Math.max(1, cpu.cores),
    cpuPercent: cpu.mhz === 0 ? 0 : Math.min(100, (100 * cpu.usedMhz) / cpu.mhz),
    ...(unavailable === undefined ? {} : { unavailable }),
  };
}

function whyUnavailable(host: SiteHost): string | undefined {
  if (host.protected !== true) return 'failover is off for it';
  if (host.stopped !== undefined) return 'a stop of it is planned';
  if (host.silent !== undefined || host.state === undefined) return 'it does not answer';
  return host.state.maintenance ? 'it is in maintenance mode' : undefined;
}

/** UUIDs of the VMs that start on KVM if no ESXi host takes them. A restore point does not stand in for a replica. */
export function boundForKvm(
  hosts: readonly Pick<SiteHost, 'state'>[],
  withPoints: readonly string[],
): string[] {
  const uuids = new Set(withPoints);
  for (const { uuid, replica } of hosts.flatMap(({ state }) => state?.vms ?? []))
    if (replica?.onKvm === true && isWithinLimit(replica)) uuids.add(uuid);
    else if (replica !== undefined) uuids.delete(uuid);
  return [...uuids];
}
