import { z } from 'zod';
import {
  hostUpdatePreviewSchema,
  updateOrderSchema,
  updatePreviewSchema,
  updateWishSchema,
} from '../../cluster/update.ts';
import { clusterId, nothing, operationStarted } from './shapes.ts';

const aboutRun = clusterId.extend({ id: z.uuid() });

/** *Update all hosts*. The hosts drive the run, and report it as `update` in their section `policy`. */
export const updateCalls = {
  /** Can take minutes, since all hosts fetch their package lists. */
  'update.preview': { input: clusterId.extend(updateWishSchema.shape), output: updatePreviewSchema },
  'update.begin': { input: clusterId.extend(updateOrderSchema.omit({ by: true }).shape), output: nothing },
  'update.continue': { input: aboutRun, output: nothing },
  /** Cancels a run that is running, and closes one that has stopped. */
  'update.cancel': { input: aboutRun, output: nothing },
  /** The witness has no host program, so this console runs its package manager. */
  'update.previewWitness': { input: clusterId, output: hostUpdatePreviewSchema },
  'update.witness': { input: clusterId, output: operationStarted },
} as const;
