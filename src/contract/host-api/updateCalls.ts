import { z } from 'zod';
import {
  updateOrderSchema,
  updatePreviewSchema,
  updateRunSchema,
  updateWishSchema,
} from '../cluster/update.ts';

const withRun = z.object({ run: updateRunSchema });
/** `id` keeps a late call from changing a later run. */
const aboutRun = z.object({ id: z.uuid(), by: z.string().max(200).optional() });

/** Any host takes these calls. The run shows as `update` in the section `policy`. */
export const updateCalls = {
  /** Has all hosts fetch their package lists, which can take minutes, and tells what a run would do. */
  'update.preview': { params: updateWishSchema, result: updatePreviewSchema },
  /**
   * Returns once the run has begun. Rejects with `conflict` if another run is open, or if the preview now has an
   * obstacle or would stop a VM that is not in `mayStop`.
   */
  'update.begin': { params: updateOrderSchema, result: withRun },
  /** Goes on with a run that has stopped. Does nothing to a run that is running or done. */
  'update.continue': { params: aboutRun, result: withRun },
  /**
   * Closes a run that has stopped, and leaves the hosts as they are. In one that is running, a host that has begun
   * to install finishes its turn first, and any other returns to service. Does nothing to a run that has ended.
   */
  'update.cancel': { params: aboutRun, result: withRun },
} as const;
