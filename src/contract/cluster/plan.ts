import { z } from 'zod';

/**
 * The planner's result. Sizes in bytes. CPU in percent of all cores of a host together, which can exceed 100.
 */

const percent = z.number();
const bytes = z.number().int();

const keepApartReason = z.object({ kind: z.literal('keep-apart'), rule: z.string(), vm: z.string() });
const keepTogetherReason = z.object({
  kind: z.literal('keep-together'),
  rule: z.string(),
  vm: z.string(),
  on: z.string(),
});

/**
 * A group rule that was not kept, because a VM would have stayed down for it. `vm`: the group member that
 * shares its host, or does not.
 */
const yieldedRuleSchema = z.discriminatedUnion('kind', [keepApartReason, keepTogetherReason]);

/** Why a host does not get a VM. `refusalText` puts it into words. */
export const refusalReasonSchema = z.discriminatedUnion('kind', [
  /** The host currently takes no VMs at all: maintenance, libvirt does not answer … */
  z.object({ kind: z.literal('unavailable'), detail: z.string() }),
  /** The host is not among the VM's allowed hosts. */
  z.object({ kind: z.literal('not-allowed') }),
  /** This VM cannot run on the host: its start failed there, a bridge is missing … */
  z.object({ kind: z.literal('excluded'), detail: z.string() }),
  /**
   * `freeAfter` is negative if even the memory of the VM itself is not available. `reserved`: what running
   * guests may still take, if the VM would fit without that.
   */
  z.object({ kind: z.literal('memory'), freeAfter: bytes, threshold: bytes, reserved: bytes.optional() }),
  z.object({ kind: z.literal('cpu'), percentAfter: percent, threshold: percent }),
  /** Keep-apart: `vm` is on this host. Keep-together: `vm` is on the host `on`. */
  keepApartReason,
  keepTogetherReason,
  /**
   * The host could take the VM, but the VM got a preferred one. `proved`: it got one on which a trial
   * succeeded, and this host has not tried it. This is a field, not a kind of its own, so that hosts with an
   * older version can still read the record.
   */
  z.object({
    kind: z.literal('preferred-elsewhere'),
    preferred: z.string(),
    proved: z.literal(true).optional(),
  }),
  /**
   * The host could take the VM, but the plan balances the load better. `loadAfter`: the higher of its memory
   * and CPU use with the VM.
   */
  z.object({ kind: z.literal('less-even'), loadAfter: percent }),
]);

export const refusalSchema = z.object({ host: z.string(), reasons: z.array(refusalReasonSchema).min(1) });

const plannedVm = {
  uuid: z.string(),
  name: z.string(),
  /** The failed host it ran on. Null if it ran nowhere. */
  home: z.string().nullable(),
  /** Index into the policy's tiers. */
  tier: z.number().int().nonnegative(),
};

export const plannedStartSchema = z.object({
  ...plannedVm,
  outcome: z.literal('start'),
  host: z.string(),
  /** Position in the start order, from 1. */
  position: z.number().int().positive(),
  /** Set if its host exceeds its CPU threshold after the start. */
  overCpu: z.object({ percentAfter: percent, threshold: percent }).optional(),
  /** Set if it starts from a replica: the seconds of its last writes that this lacks. */
  losesS: z.number().optional(),
  /** Rules that were not kept for it. Absent if all were kept. */
  yielded: z.array(yieldedRuleSchema).min(1).optional(),
  /** Every other host, judged with the rest of the plan in place. */
  refused: z.array(refusalSchema),
});

/** Moving `vm` from `from` to `to` would make room. */
const makesRoomSchema = z.object({ vm: z.string(), from: z.string(), to: z.string() });

export const plannedStaysDownSchema = z.object({
  ...plannedVm,
  outcome: z.literal('stays-down'),
  /**
   * `rule`: the policy says leave down. `unprotected`: it cannot start on another host, see `detail`.
   * `no-host`: no plan that starts the same higher-priority VMs can start it too. `undecided`: the search
   * reached its limit before this was proved.
   */
  cause: z.enum(['rule', 'unprotected', 'no-host', 'undecided']),
  detail: z.string().optional(),
  /**
   * A move after which it could start on `from`, with all other VMs still running. Absent if no single move
   * is known to help.
   */
  makesRoom: makesRoomSchema.optional(),
  /** Every host, judged with only the VMs of higher priority in place. Empty for `rule` and `unprotected`. */
  refused: z.array(refusalSchema),
});

export const hostForecastSchema = z.object({
  host: z.string(),
  memoryFree: bytes,
  memoryFreeAfter: bytes,
  cpuPercent: percent,
  cpuPercentAfter: percent,
});

/** How far the plan is proved to be the best. */
export const searchReportSchema = z.object({
  /** True if no plan is better by priority, and none keeps yielding rules or preferred hosts better. */
  exact: z.boolean(),
  /**
   * Search steps taken, and their limit. Steps are counted instead of time, so that the same input gives the
   * same plan on any machine.
   */
  steps: z.number().int().nonnegative(),
  limit: z.number().int().positive(),
  /** UUIDs of VMs that stay down without proof that they must. */
  undecided: z.array(z.string()),
  /**
   * UUIDs of VMs that did not get a host they prefer more, or for which a rule was not kept, without proof
   * that this was necessary.
   */
  undecidedPreferences: z.array(z.string()),
  /**
   * `proved`: no equivalent plan balances the load better. `improved`: no move of one VM and no swap of two
   * does.
   */
  balance: z.enum(['proved', 'improved']),
});

export const planSchema = z.object({
  failed: z.array(z.string()),
  /** In restart order. */
  vms: z.array(z.discriminatedUnion('outcome', [plannedStartSchema, plannedStaysDownSchema])),
  /** The remaining hosts, by name, before and after the plan. */
  hosts: z.array(hostForecastSchema),
  search: searchReportSchema,
});

/** The plan if this host failed now. */
export const readinessSchema = z.object({ host: z.string(), plan: planSchema });

export type RefusalReason = z.infer<typeof refusalReasonSchema>;
export type Refusal = z.infer<typeof refusalSchema>;
export type PlannedStart = z.infer<typeof plannedStartSchema>;
export type PlannedStaysDown = z.infer<typeof plannedStaysDownSchema>;
export type HostForecast = z.infer<typeof hostForecastSchema>;
export type Plan = z.infer<typeof planSchema>;
export type MakesRoom = z.infer<typeof makesRoomSchema>;
export type YieldedRule = z.infer<typeof yieldedRuleSchema>;
export type Readiness = z.infer<typeof readinessSchema>;
