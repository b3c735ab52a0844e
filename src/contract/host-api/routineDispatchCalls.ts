import { z } from 'zod';
import { pauseReportSchema, pauseSteps, pauseWishSchema, siteStopRequestSchema } from '../cluster/pause.ts';
import { stopTimesSchema } from '../cluster/stopTimes.ts';
import {
  hostUpdatePreviewSchema,
  updatedHostSchema,
  updateRunSchema,
  updateWishSchema,
} from '../cluster/update.ts';
import { errorInfoSchema } from '../errors.ts';

const nothing = z.object({});

/** Hosts make these calls to each other for a pause, a stop of the site, and an update of all hosts. */
export const routineDispatchCalls = {
  'pause.report': { params: nothing, result: pauseReportSchema },
  /** From now on this host begins no failover. Can be repeated, and then renews the wish. */
  'pause.begin': { params: pauseWishSchema, result: nothing },
  /** Rejects with `conflict` if the pause here is in a phase in which that step is not safe. */
  'pause.step': { params: z.object({ step: z.enum(pauseSteps) }), result: nothing },
  /** Has this host stop with the whole site. Returns at once. The earliest of several deadlines counts. */
  'site.stop': { params: siteStopRequestSchema, result: nothing },
  /** How long VMs took to shut down on the calling host. The newest time of each VM counts. */
  'stopTimes.note': { params: stopTimesSchema.pick({ vms: true }), result: nothing },
  /** What an update of all hosts would do to this one. `refresh`: it first fetches its package lists. */
  'update.preview': {
    params: updateWishSchema.extend({ refresh: z.boolean() }),
    result: hostUpdatePreviewSchema,
  },
  /** The last update, for a host whose engine is down. Rejects unless this host is a member with quorum. */
  'update.run': { params: nothing, result: z.object({ run: updateRunSchema.nullable() }) },
  /** Writes the entry of the calling host into that run, if it has the turn. A `failure` stops the run. */
  'update.note': {
    params: z.object({
      id: z.uuid(),
      attempt: z.number().int(),
      entry: updatedHostSchema,
      failure: errorInfoSchema.optional(),
    }),
    result: z.object({ run: updateRunSchema.nullable() }),
  },
} as const;
