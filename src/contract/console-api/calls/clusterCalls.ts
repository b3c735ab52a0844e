import { z } from 'zod';
import { newAcknowledgementSchema } from '../../cluster/acknowledgement.ts';
import { rehearsalSchema } from '../../cluster/drill.ts';
import { failoverRecordSchema } from '../../cluster/failover.ts';
import { deliveriesSchema, notificationSettingsSchema } from '../../cluster/notifications.ts';
import { pauseRequestSchema, resumeRequestSchema, siteStopRequestSchema } from '../../cluster/pause.ts';
import { planSchema } from '../../cluster/plan.ts';
import { policySchema } from '../../cluster/policy.ts';
import { upsSchema } from '../../cluster/stopTimes.ts';
import { virtualIpNameSchema, virtualIpSpecSchema } from '../../cluster/virtualIp.ts';
import { errorInfoSchema } from '../../errors.ts';
import { vmUuidSchema } from '../../vm/vm.ts';
import { clusterId, nothing, ofNode, operationStarted } from './shapes.ts';

export const hostPowerActions = ['reboot', 'shut-down'] as const;
export type HostPowerAction = (typeof hostPowerActions)[number];

/** A plan with estimated times in seconds after the failure, based on measured times if there are any. */
export const forecastSchema = z.object({
  plan: planSchema,
  /** Seconds from the failure until the first start: detection, fencing, mounting. */
  startsAfterS: z.number().nonnegative(),
  /** Set if the storage keeps the locks of a failed host for longer than its fencing takes: for so many seconds. */
  leaseS: z.number().optional(),
  /** By VM UUID: seconds from the failure until the VM runs. */
  startedAtS: z.record(z.string(), z.number()),
});
export type Forecast = z.infer<typeof forecastSchema>;

/** A dry run with estimated times, as in `forecastSchema`. */
export const rehearsedFailureSchema = z.object({
  rehearsal: rehearsalSchema,
  ...forecastSchema.omit({ plan: true }).shape,
});
export type RehearsedFailure = z.infer<typeof rehearsedFailureSchema>;

/** Result of one host's test message for each method, or why the host could not be asked. */
export const testDeliverySchema = z.object({
  host: z.string(),
  deliveries: deliveriesSchema.optional(),
  error: errorInfoSchema.optional(),
});
export type TestDelivery = z.infer<typeof testDeliverySchema>;

/** Calls that control a cluster. */
export const clusterCalls = {
  /**
   * Replaces the cluster's policy. Rejects with `conflict` if its revision is outdated, and with
   * `invalid-input` if it contradicts itself.
   */
  'policy.set': {
    input: clusterId.extend({
      policy: policySchema,
      /** The differences, one line each, for the history. */
      changes: z.array(z.string()).max(50).optional(),
    }),
    output: z.object({ revision: z.number().int() }),
  },
  /**
   * The plan under `policy`, which may be a draft, if `failed` failed now. Fast enough to call while a VM is
   * being dragged.
   */
  'policy.forecast': {
    input: clusterId.extend({ policy: policySchema, failed: z.array(z.string()).min(1) }),
    output: forecastSchema,
  },
  /** Does a dry run of a host's failure on the real cluster, without fencing the host or starting VMs. */
  'drill.rehearse': { input: clusterId.extend({ target: z.string() }), output: rehearsedFailureSchema },
  /** Fences a host, which causes a real failover. `confirm`: the host's name as typed by the admin. */
  'drill.run': {
    input: clusterId.extend({ target: z.string(), confirm: z.string() }),
    output: operationStarted,
  },
  /** Changes how hosts notify admins. Rejects with `conflict` if `revision` is outdated. */
  'notifications.set': {
    input: clusterId.extend({
      settings: notificationSettingsSchema,
      revision: z.number().int().nonnegative(),
    }),
    output: z.object({ revision: z.number().int() }),
  },
  /**
   * Makes each connected host of the cluster send a test message, since any of them may have to report a
   * failover.
   */
  'notifications.test': {
    input: clusterId,
    output: z.object({ hosts: z.array(testDeliverySchema) }),
  },
  'history.get': {
    input: clusterId.extend({ id: z.uuid() }),
    output: z.object({ record: failoverRecordSchema }),
  },
  /**
   * Confirms that a host is off. `confirm`: the host's name as typed by the admin, who has checked that it
   * really is off.
   */
  'failover.confirmFenced': {
    input: clusterId.extend({ target: z.string(), confirm: z.string() }),
    output: nothing,
  },
  'maintenance.enter': { input: clusterId.extend({ node: z.string() }), output: nothing },
  'maintenance.leave': {
    input: clusterId.extend({ node: z.string(), bringHome: z.boolean() }),
    output: nothing,
  },
  /**
   * Puts a host into maintenance, which migrates its VMs, then reboots it or shuts it down. After a reboot,
   * maintenance ends and its VMs move back. `withVms`: continue even if VMs are left on the host, which shut
   * down with it. Otherwise the operation fails in that case.
   */
  'host.power': {
    input: ofNode.extend({ action: z.enum(hostPowerActions), withVms: z.boolean() }),
    output: operationStarted,
  },
  /** Pauses high availability. Like the next two calls, it needs neither quorum nor a running engine. */
  'ha.pause': {
    input: clusterId.extend(pauseRequestSchema.omit({ by: true }).shape),
    output: operationStarted,
  },
  'ha.resume': {
    input: clusterId.extend(resumeRequestSchema.omit({ by: true }).shape),
    output: operationStarted,
  },
  /** Shuts all VMs down and powers all hosts off. `confirm`: the name of the site, as typed by the admin. */
  'site.stop': {
    input: clusterId.extend({ withinS: siteStopRequestSchema.shape.withinS, confirm: z.string() }),
    output: operationStarted,
  },
  'site.setUps': { input: clusterId.extend(upsSchema.shape), output: nothing },
  /** Migrates VMs that ran on `node` before its failure back to it, live. */
  'failback.start': {
    input: clusterId.extend({ node: z.string(), uuids: z.array(vmUuidSchema).min(1) }),
    output: nothing,
  },
  'moves.cancel': { input: clusterId.extend({ node: z.string() }), output: nothing },
  /** Collapses problems of a cluster on all consoles, for some time or until they change. */
  'problems.acknowledge': {
    input: clusterId.extend({ problems: z.array(newAcknowledgementSchema).min(1) }),
    output: nothing,
  },
  /** Withdraws acknowledgements, so that the problems count again. */
  'problems.withdraw': { input: clusterId.extend({ problems: z.array(z.string()).min(1) }), output: nothing },
  /**
   * Rejects with `conflict` if its name or address is taken, and with `invalid-input` if none of the hosts'
   * networks contains the address.
   */
  'virtualIp.add': { input: clusterId.extend({ spec: virtualIpSpecSchema }), output: nothing },
  /** Moves it to `host`, which becomes its preferred host. */
  'virtualIp.move': {
    input: clusterId.extend({ name: virtualIpNameSchema, host: z.string() }),
    output: nothing,
  },
  'virtualIp.remove': { input: clusterId.extend({ name: virtualIpNameSchema }), output: nothing },
} as const;
