import { z } from 'zod';
import { vmUuidSchema } from '../vm/vm.ts';
import { pointNameSchema } from './pointPlace.ts';

/** It becomes the name of a folder. */
export const repositoryIdSchema = z.string().regex(/^[0-9a-z]{1,64}$/);

const knownPointSchema = z.object({
  /**
   * Absent while it should exist. `deleted`: Minime has deleted it, or is about to. `lost`: admins have been
   * told.
   */
  fate: z.enum(['deleted', 'lost']).optional(),
  /** When it met its fate, in Unix milliseconds. */
  at: z.number().optional(),
  /** How often it has come back after a loss. */
  round: z.number().int().optional(),
});
export type KnownPoint = z.infer<typeof knownPointSchema>;

/** Which restore points of one VM a repository should have. */
export const knownPointsSchema = z.object({
  uuid: vmUuidSchema,
  /** Empty if it is not known. */
  name: z.string(),
  /** By name, which a point keeps for life, also if its manifest is rewritten. */
  points: z.record(pointNameSchema, knownPointSchema),
  /** The newest point whose fate has been dropped from `points`. */
  forgottenUpTo: pointNameSchema.optional(),
});
export type KnownPoints = z.infer<typeof knownPointsSchema>;

/** How many VMs one call between hosts carries. */
export const vmsPerCall = 50;
