import type { Thresholds } from '../contract/cluster/policy.ts';
import type { Candidate } from './candidates.ts';
import type { Cluster } from './cluster.ts';
import { cpuNeed, cpuUnits, reservedMemory, thresholdsOf } from './figures.ts';
import type { PlanHost } from './input.ts';
import { standingReasons } from './rules/hostRules.ts';

/** One failure in numbers. Hosts and VMs are identified by index. VMs are in restart order. */
export interface Problem {
  /** True to leave out the search for the most even placement, which takes most of the time. */
  isRough?: boolean;
  hosts: readonly PlanHost[];
  thresholds: readonly Thresholds[];
  /**
   * By host, before anything is placed: memory in use (bytes) and CPU in use (units), including VMs that are
   * just starting, and the memory that is reserved for running guests.
   */
  usedMemory: Float64Array;
  usedCpu: Float64Array;
  /** By host: how much can still be placed there. Negative if a threshold is already exceeded. */
  roomMemory: Float64Array;
  roomCpu: Float64Array;
  vms: readonly Candidate[];
  /** By VM, then host: 1 if the VM may run there and would fit if it were the only one. */
  allowed: readonly Uint8Array[];
  /** By VM: the other VMs of this problem that must not share its host, and those that must. */
  apart: readonly (readonly number[])[];
  together: readonly (readonly number[])[];
  /** Sets of VMs of which no two may share a host. The same rules as in `apart`, which has them as pairs. */
  apartGroups: readonly (readonly number[])[];
  /** Types of passed-through devices that any of the VMs needs. */
  devices: readonly DeviceType[];
}

/** Devices of which a host has a few, and each goes to only one VM. */
export interface DeviceType {
  /** "GPU 10de:1eb8" */
  type: string;
  /** By VM. */
  needed: Float64Array;
  /** By host. Infinite if unknown. */
  free: Float64Array;
}

/**
 * Creates the problem from memory limits and firm rules. CPU does not limit it yet: every host has enough for
 * all VMs.
 */
export function readProblem(
  cluster: Cluster,
  failed: ReadonlySet<string>,
  vms: readonly Candidate[],
): Problem {
  const hosts = cluster.hosts.filter((host) => !failed.has(host.name));
  const thresholds = hosts.map((host) => thresholdsOf(cluster.policy, host.name));
  const usedMemory = Float64Array.from(
    hosts,
    (host) => host.memoryTotal - host.memoryFree + reservedMemory(cluster.policy, host),
  );
  const usedCpu = Float64Array.from(hosts, (host) => Math.ceil(cpuUnits(host, host.cpuPercent)));
  const indexOf = new Map(hosts.map((host, index) => [host.name, index]));
  for (const { vm } of cluster.vms) {
    const host = vm.starting === true && vm.host !== null ? indexOf.get(vm.host) : undefined;
    if (host === undefined) continue;
    usedMemory[host] = (usedMemory[host] ?? 0) + vm.memory;
    usedCpu[host] = (usedCpu[host] ?? 0) + cpuNeed(vm);
  }
  const roomMemory = Float64Array.from(
    hosts,
    (host, h) => host.memoryTotal - (usedMemory[h] ?? 0) - (thresholds[h]?.minFreeMemory ?? 0),
  );
  const roomCpu = new Float64Array(hosts.length).fill(vms.reduce((sum, { cpu }) => sum + cpu, 0));
  const devices = readDevices(cluster, hosts, vms);
  const allowed = vms.map((candidate, vm) =>
    Uint8Array.from(hosts, (host, h) =>
      candidate.memory <= (roomMemory[h] ?? 0) &&
      devices.every(({ needed, free }) => (needed[vm] ?? 0) <= (free[h] ?? 0)) &&
      standingReasons(candidate, host, cluster.policy).length === 0
        ? 1
        : 0,
    ),
  );
  return {
    hosts,
    thresholds,
    usedMemory,
    usedCpu,
    roomMemory,
    roomCpu,
    vms,
    allowed,
    devices,
    ...firmTies(cluster, vms),
  };
}

/** VMs that are just starting have their devices already, but the figures of their host do not show it yet. */
function readDevices(cluster: Cluster, hosts: readonly PlanHost[], vms: readonly Candidate[]): DeviceType[] {
  const types = new Set(vms.flatMap(({ vm }) => Object.keys(vm.devices ?? {})));
  return [...types].sort().map((type) => ({
    type,
    needed: Float64Array.from(vms, ({ vm }) => vm.devices?.[type] ?? 0),
    free: Float64Array.from(hosts, ({ name, devices }) => {
      const starting = cluster.vms.filter(({ vm }) => vm.starting === true && vm.host === name);
      const taken = starting.reduce((sum, { vm }) => sum + (vm.devices?.[type] ?? 0), 0);
      return Math.max(0, (devices?.[type] ?? Number.POSITIVE_INFINITY) - taken);
    }),
  }));
}

/**
 * Returns the same problem with CPU thresholds as limits, raised by `raisedBy` percent points. `free`: a
 * problem without CPU limits.
 */
export function limitCpu(free: Problem, raisedBy: number): Problem {
  const { hosts, thresholds, usedCpu, vms } = free;
  const roomCpu = Float64Array.from(
    hosts,
    (host, h) =>
      Math.floor(cpuUnits(host, (thresholds[h]?.maxCpuPercent ?? 0) + raisedBy)) - (usedCpu[h] ?? 0),
  );
  const allowed = free.allowed.map((row, vm) =>
    row.map((may, host) => ((vms[vm]?.cpu ?? 0) <= (roomCpu[host] ?? 0) ? may : 0)),
  );
  return { ...free, roomCpu, allowed };
}

/**
 * Returns the same problem with VMs that need no CPU. It decides which VMs run if CPU must not keep any down.
 */
export function withoutCpu(free: Problem): Problem {
  return { ...free, vms: free.vms.map((candidate) => ({ ...candidate, cpu: 0 })) };
}

/** Returns the rules between the VMs of a problem that hold even if a VM stays down for them. */
function firmTies(
  cluster: Cluster,
  vms: readonly Candidate[],
): Pick<Problem, 'apart' | 'together' | 'apartGroups'> {
  const indexOf = new Map(vms.map(({ vm }, index) => [vm.uuid, index]));
  const apartGroups = cluster.policy.rules.groups
    .filter((group) => group.kind === 'keep-apart')
    .map((group) => [...new Set(group.vms)].flatMap((uuid) => indexOf.get(uuid) ?? []))
    .filter((members) => members.length > 1);
  const apart = vms.map(() => new Set<number>());
  for (const members of apartGroups) {
    for (const vm of members) for (const other of members) if (other !== vm) apart[vm]?.add(other);
  }
  return { apart: apart.map((others) => [...others]), together: vms.map(() => []), apartGroups };
}
