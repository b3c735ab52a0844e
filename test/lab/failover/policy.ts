import { initialPolicy, type Policy } from '../../../src/contract/cluster/policy.ts';
import { homeOf, type VmName, vmNames } from './vms.ts';

const mebibyte = 1024 * 1024;
/** Differences from a policy that keeps no VM down. */
export interface PolicyChange {
  preferred?: Partial<Record<VmName, string>>;
  /** A failover does not start these. */
  leaveDown?: readonly VmName[];
  /** These start nowhere but at home. */
  onlyAtHome?: readonly VmName[];
  /** Seconds between the first tier (db) and the others. */
  delayS?: number;
  failover?: Partial<Policy['failover']>;
  minFreeMemory?: Record<string, number>;
}

export function policyOf(
  { preferred = {}, leaveDown = [], onlyAtHome = [], delayS, failover, minFreeMemory = {} }: PolicyChange,
  { revision, uuid }: { revision: number; uuid: (vm: VmName) => string },
): Policy {
  return {
    ...initialPolicy,
    revision,
    tiers: [
      {
        name: 'First',
        vms: [uuid('db')],
        readiness: delayS === undefined ? { kind: 'started' } : { kind: 'delay', seconds: delayS },
      },
      {
        name: 'Rest',
        vms: vmNames.filter((vm) => vm !== 'db').map(uuid),
        readiness: { kind: 'started' },
      },
    ],
    thresholds: {
      cluster: { minFreeMemory: 64 * mebibyte, maxCpuPercent: 100 },
      hosts: Object.fromEntries(
        Object.entries(minFreeMemory).map(([host, bytes]) => [host, { minFreeMemory: bytes }]),
      ),
      overCpu: 'start',
    },
    rules: {
      vms: Object.fromEntries([
        ...Object.entries(preferred).map(([vm, host]) => [uuid(vm as VmName), { preferredHosts: [host] }]),
        ...leaveDown.map((vm) => [uuid(vm), { restart: 'leave-down' }]),
        ...onlyAtHome.map((vm) => [uuid(vm), { allowedHosts: [homeOf(vm)] }]),
      ]),
      groups: [],
    },
    failover: { ...initialPolicy.failover, startTimeoutS: 60, ...failover },
  };
}
