import type { Policy, Thresholds } from '../contract/cluster/policy.ts';
import type { PlanHost, PlanVm } from './input.ts';

/**
 * CPU is counted in hundredths of a percent of one core, as integers, so that adding and subtracting needs
 * never accumulates rounding errors. Needs are rounded up, room is rounded down.
 */
const CPU_UNITS_PER_PERCENT = 100;

/** Assumed use of a VM without measurements, as a share of its vCPUs. */
const UNMEASURED_USE = 0.25;

export const percentOfCoresToUnits = (percent: number): number => percent * CPU_UNITS_PER_PERCENT;

/** Returns the CPU units that a VM needs. */
export function cpuNeed(vm: PlanVm): number {
  const percentOfOneCore = vm.cpuPercent ?? vm.vcpus * 100 * UNMEASURED_USE;
  return Math.ceil(percentOfCoresToUnits(percentOfOneCore));
}

/** Converts the use of a host, in percent of all its cores, to CPU units. */
export const cpuUnits = (host: PlanHost, percent: number): number =>
  percentOfCoresToUnits(percent * host.cores);

/** Converts CPU units to percent of all cores of a host. */
export const cpuPercent = (host: PlanHost, units: number): number =>
  units / (host.cores * CPU_UNITS_PER_PERCENT);

/** Returns the thresholds of a host: its own, and the cluster's for those that it does not override. */
export function thresholdsOf(policy: Policy, host: string): Thresholds {
  const { cluster, hosts } = policy.thresholds;
  const own = hosts[host];
  return {
    minFreeMemory: own?.minFreeMemory ?? cluster.minFreeMemory,
    maxCpuPercent: own?.maxCpuPercent ?? cluster.maxCpuPercent,
  };
}

/** Returns the bytes of a host's free memory that stay reserved for its running guests. */
export function reservedMemory(
  { thresholds }: Policy,
  { memoryTotal, memoryUntouched = 0 }: PlanHost,
): number {
  const mayBeGivenTwice = Math.floor((memoryTotal * (thresholds.overcommitPercent ?? 0)) / 100);
  return Math.max(0, memoryUntouched - mayBeGivenTwice);
}
