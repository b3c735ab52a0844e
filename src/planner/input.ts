import type { Policy } from '../contract/cluster/policy.ts';

/** A host at the time of planning. */
export interface PlanHost {
  name: string;
  /** Bytes. */
  memoryTotal: number;
  /** Bytes that a new VM could get without swapping. */
  memoryFree: number;
  /** Bytes that its running guests may still take, apart from those that are starting. Absent if none. */
  memoryUntouched?: number;
  cores: number;
  /** Use of all cores together, 0 to 100. */
  cpuPercent: number;
  /** Why it takes no VMs at all (maintenance, libvirt does not answer …). Absent if it does. */
  unavailable?: string;
  /**
   * Number of free devices that VMs can have for themselves, by type: "GPU 10de:1eb8". Types that are not listed
   * are unknown, and restrict nothing.
   */
  devices?: Readonly<Record<string, number>>;
}

/**
 * A VM that runs, ran on a failed host, or must be started. VMs that are meant to be off are not part of the
 * input.
 */
export interface PlanVm {
  uuid: string;
  name: string;
  /** Where it runs or ran. Null if it runs nowhere and must be started. */
  host: string | null;
  /** Bytes that a host needs for it, including the hypervisor's overhead if the caller knows it. */
  memory: number;
  vcpus: number;
  /** Measured use, in percent of one core. Absent if never measured; it is then estimated from the vCPUs. */
  cpuPercent?: number | undefined;
  /** True if it was just started on `host`, whose figures do not include it yet. */
  starting?: boolean;
  /** Why it can only start on the host it ran on. Absent if it can start elsewhere. */
  unprotected?: string | undefined;
  /** The replica from which it would start. */
  replica?: { host: string; lossS: number } | undefined;
  /** Hosts that cannot run this VM, and why: its start failed there, a bridge is missing … */
  excludedHosts?: readonly { host: string; reason: string }[];
  /** Hosts on which a trial of it succeeded. They are preferred to others. */
  provedHosts?: readonly string[];
  /** Number of devices of its host that it has for itself, by type as in `PlanHost`. */
  devices?: Readonly<Record<string, number>>;
}

export interface ClusterInput {
  hosts: readonly PlanHost[];
  vms: readonly PlanVm[];
  policy: Policy;
  /** Maximum number of search steps for one plan. */
  searchLimit?: number;
}

export interface PlanInput extends ClusterInput {
  /** Names of the failed hosts. Their VMs are planned, and those that run nowhere. */
  failed: readonly string[];
  /** True if no group rule may yield. For moves of running VMs, which can also stay where they are. */
  firmRules?: boolean;
}
