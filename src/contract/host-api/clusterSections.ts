import { z } from 'zod';
import { acknowledgementSchema } from '../cluster/acknowledgement.ts';
import { fencingMethodSchema } from '../cluster/clusterState.ts';
import { clusterEventSchema } from '../cluster/events.ts';
import { failoverDetailsSchema, failoverSummarySchema } from '../cluster/failover.ts';
import { notificationViewSchema } from '../cluster/notifications.ts';
import { policySchema } from '../cluster/policy.ts';
import { stopTimesSchema, upsSchema } from '../cluster/stopTimes.ts';
import { updateRunSchema } from '../cluster/update.ts';
import { findingSchema } from '../finding.ts';

/* These sections show what a host knows of the work of its cluster. `hostState.ts` lists all sections. */

const epochMs = z.number().int().nonnegative();

/** The policy of the cluster as this host reads it. */
export const policySectionSchema = z.object({
  /** Set if this host can store `whenHung` and `overcommitPercent`. Hosts up to 0.4.1 drop them from an edit. */
  knowsHungRules: z.literal(true).optional(),
  /**
   * Null if this host belongs to no cluster, or if no one has edited the policy yet and the initial one
   * applies.
   */
  policy: policySchema.nullable(),
  /** When the policy was last edited. */
  editedAt: epochMs.optional(),
  /** The admin who edited it. */
  editedBy: z.string().optional(),
  /**
   * Hosts in maintenance, by name. They take no VMs in a failover. `since`: by the clock of the host that
   * handled the request.
   */
  maintenance: z.record(z.string(), z.object({ since: epochMs })),
  /** The last successful fencing test, and the fencing method then in use. Absent if there was none. */
  fenceTested: z
    .object({ at: epochMs, target: z.string(), method: fencingMethodSchema.optional() })
    .optional(),
  /** Linux and VMware hosts of which admins were notified that VMs are down, and not yet that they run. */
  alarms: z.array(z.string()).optional(),
  /** Acknowledged problems, without expired acknowledgements. */
  acknowledged: z.array(acknowledgementSchema).optional(),
  /** How hosts notify admins. Absent from hosts with an older version that does not support this. */
  notifications: notificationViewSchema.optional(),
  /** The time that the UPS allows for a stop of the site. */
  ups: upsSchema.optional(),
  /** How long shutdowns took. Absent from hosts with an older version. */
  stopTimes: stopTimesSchema.optional(),
  /** The last run of *Update all hosts*. Absent if there was none. */
  update: updateRunSchema.optional().catch(undefined),
  /** Problems of the policy document: it cannot be read, contradicts itself … */
  problems: z.array(findingSchema),
});

/** What this host currently does for high availability, and which of its VMs run elsewhere. */
export const failoverSectionSchema = z.object({
  /**
   * VMs of this host that were started on or migrated to another host and are not back yet, according to its
   * quorum disk. Absent while that disk is not mounted here.
   */
  movedAway: z
    .array(
      z.object({
        /** Identifies the VM. */
        uuid: z.string(),
        /** Name of the VM. */
        name: z.string(),
        /** The host that has it now. */
        to: z.string(),
        /** When it was moved. */
        at: epochMs,
        /** Set if an admin has migrated it there. */
        chosen: z.literal(true).optional(),
      }),
    )
    .optional(),
  /** The moves of VMs that this host carries out (maintenance, failback), or the last ones that ended. */
  moves: z
    .object({
      /** Why they are moved. */
      reason: z.enum(['maintenance', 'failback', 'shutdown', 'migration']),
      /** When the moves began. */
      startedAt: epochMs,
      /** When they ended. */
      endedAt: epochMs.optional(),
      /** True if they were cancelled. */
      cancelled: z.boolean(),
      /** One entry for each VM. */
      vms: z.array(
        z.object({
          /** UUID of the VM. */
          uuid: z.string(),
          /** Name of the VM. */
          name: z.string(),
          /** The host that it goes to. */
          to: z.string().optional(),
          /** How far its move is. */
          state: z.enum(['waiting', 'moving', 'moved', 'failed', 'stays']),
          /** Progress of a migration, 0 to 100. */
          percent: z.number().optional(),
          /** Why it failed, or stays. */
          reason: z.string().optional(),
          /** When an admin requested it. Absent if no admin did. */
          askedAt: z.number().optional(),
        }),
      ),
    })
    .optional(),
  /**
   * True if, since this boot, this host has started the VMs that ran before it went down, or found none to
   * start.
   */
  rejoined: z.boolean(),
  /** Problems of failovers and moves, such as VMs that stay down. */
  problems: z.array(findingSchema),
});

/** This host's history: failovers, newest first, at most 200, and the latest other events. */
export const historySectionSchema = z.object({
  /** Newest first, at most 200. Only the latest have `details`, and rejoins have none. */
  failovers: z.array(
    failoverSummarySchema.extend({
      /** Times, fencing, and the result for each VM. */
      details: failoverDetailsSchema.optional(),
    }),
  ),
  /**
   * IDs of failovers that this host is currently carrying out. They are in the same section as the records,
   * so that a record that has not ended and is not listed here is known to be interrupted.
   */
  carriedOn: z.array(z.uuid()).default([]),
  /** Newest first. Empty from hosts with an older version that does not record events. */
  events: z.array(clusterEventSchema).default([]),
});
