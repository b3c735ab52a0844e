import { z } from 'zod';

/**
 * The admin's settings for a failover: restart priority in tiers, thresholds and rules, in one document for
 * the whole cluster. The schema checks only its form, because a failover must work even with a contradictory
 * policy. `policyProblems` of the planner shows contradictions to the admin while editing.
 */

const vmUuid = z.string().min(1);
const hostName = z.string().min(1);

/** When a tier counts as ready, so that the next one can start. */
export const readinessConditionSchema = z.discriminatedUnion('kind', [
  /** The hypervisor reports every VM of the tier as running. */
  z.object({ kind: z.literal('started') }),
  /**
   * Every guest agent in the tier answers. VMs without one are ignored. After `timeoutS` seconds the next
   * tier starts anyway.
   */
  z.object({ kind: z.literal('guest-agent'), timeoutS: z.number().int().positive() }),
  /** This many seconds have passed since the last VM of the tier was started. */
  z.object({ kind: z.literal('delay'), seconds: z.number().int().positive() }),
]);

export const tierSchema = z.object({
  /** Shown in the console and in the records of failovers. */
  name: z.string().min(1),
  /** UUIDs, highest restart priority first. If a VM is listed twice, its first position counts. */
  vms: z.array(vmUuid),
  readiness: readinessConditionSchema,
});

export const thresholdsSchema = z.object({
  /** Bytes of memory that must stay free on a host. */
  minFreeMemory: z.number().int().nonnegative(),
  /**
   * Maximum CPU use of a host in percent of all cores together, 0 to 100. `overCpu` sets how strict this is.
   */
  maxCpuPercent: z.number().min(0).max(100),
});

/**
 * What happens to a VM that fits on a host except for the CPU threshold. `start`: it starts anyway, exceeding
 * the thresholds as little as possible, since a slow VM is better than one that is down. `leave-down`: the
 * CPU threshold is as strict as the memory threshold.
 */
const overCpuSchema = z.enum(['start', 'leave-down']).default('start');

export const mostOvercommitPercent = 400;

export const vmRuleSchema = z.object({
  /** `leave-down`: a failover does not start this VM. */
  restart: z.enum(['restart', 'leave-down']).optional(),
  /** The only hosts that may start it. Absent to allow any host. */
  allowedHosts: z.array(hostName).optional(),
  /**
   * Best first. The VM gets the first one that leaves no other VM down and takes no preferred host from a VM
   * of higher priority.
   */
  preferredHosts: z.array(hostName).min(1).optional(),
  /** `restart`: a KVM guest that hangs is restarted like a VM that has crashed. Absent to only report it. */
  whenHung: z.literal('restart').optional(),
});

export const groupRuleSchema = z.object({
  /** Shown in the console and in the reasons of a plan. */
  name: z.string().min(1),
  /**
   * `keep-together`: the VMs share a host, unless one of them would stay down for it. `keep-apart`: no two
   * share a host, even if one stays down for it. `keep-apart-if-possible`: as few as possible share a host,
   * and none stays down for it.
   */
  kind: z.enum(['keep-together', 'keep-apart', 'keep-apart-if-possible']),
  /** UUIDs of the members. */
  vms: z.array(vmUuid),
});

/** How hosts handle a failover, their own shutdown, and the return of a host. */
export const failoverSettingsSchema = z.object({
  /** How many VMs one host starts at the same time. */
  startsPerHost: z.number().int().min(1).max(32),
  /** Seconds after which a start on KVM is abandoned, and another host tries. */
  startTimeoutS: z.number().int().min(5).max(3600),
  /**
   * How often per hour a VM is restarted after it stopped unexpectedly, because its QEMU crashed or was
   * killed.
   */
  restartsPerHour: z.number().int().min(0).max(10),
  /**
   * What happens to the VMs of a host that shuts down cleanly. `migrate`: they are migrated live; those that
   * cannot be are shut down and restarted elsewhere. `restart-elsewhere`: they are shut down, then started on
   * other hosts. `leave`: they are shut down, and started again when the host is back.
   */
  hostShutdown: z.enum(['migrate', 'restart-elsewhere', 'leave']),
  /** `automatic`: VMs that moved away are migrated back live once their home host is back. */
  failback: z.enum(['manual', 'automatic']),
});

export const policySchema = z.object({
  /**
   * Increased when the meaning of the document changes, so that an older version refuses it instead of losing
   * parts.
   */
  format: z.literal(1),
  /** Number of edits. If two admins edit at once, the second one gets a conflict. */
  revision: z.number().int().nonnegative(),
  /** VMs that no tier lists come last, in the last tier, ordered by name. */
  tiers: z.array(tierSchema).min(1),
  /** What must stay free on a host that gets a VM. */
  thresholds: z.object({
    /** For hosts that have no thresholds of their own. */
    cluster: thresholdsSchema,
    /** Thresholds of single hosts, by host name. */
    hosts: z.record(hostName, thresholdsSchema.partial()),
    overCpu: overCpuSchema,
    /**
     * How much of the memory that running guests have not touched yet may be given to other VMs, in percent
     * of a KVM host's memory. Absent means 0: every guest can still get all of its memory.
     */
    overcommitPercent: z.number().min(0).max(mostOvercommitPercent).optional(),
  }),
  /** Where VMs may start. */
  rules: z.object({
    /** By VM UUID. */
    vms: z.record(vmUuid, vmRuleSchema),
    /** Rules that keep VMs together or apart. */
    groups: z.array(groupRuleSchema),
  }),
  failover: failoverSettingsSchema,
});

export type Thresholds = z.infer<typeof thresholdsSchema>;
export type OverCpu = z.infer<typeof overCpuSchema>;
export type VmRule = z.infer<typeof vmRuleSchema>;
export type GroupRule = z.infer<typeof groupRuleSchema>;
export type FailoverSettings = z.infer<typeof failoverSettingsSchema>;
export type ReadinessCondition = z.infer<typeof readinessConditionSchema>;
export type Tier = z.infer<typeof tierSchema>;
export type Policy = z.infer<typeof policySchema>;

/** The policy of a cluster until an admin edits it. */
export const initialPolicy: Policy = {
  format: 1,
  revision: 0,
  tiers: [{ name: 'Normal', vms: [], readiness: { kind: 'started' } }],
  thresholds: { cluster: { minFreeMemory: 2 * 1024 ** 3, maxCpuPercent: 90 }, hosts: {}, overCpu: 'start' },
  rules: { vms: {}, groups: [] },
  failover: {
    startsPerHost: 4,
    startTimeoutS: 60,
    restartsPerHour: 3,
    hostShutdown: 'restart-elsewhere',
    failback: 'manual',
  },
};
