import { z } from 'zod';

const bytes = z.number().int().nonnegative();

export const mostGapRanges = 100;

/** What a disk lacks that was restored past damage. */
export const diskGapsSchema = z.object({
  target: z.string(),
  /** The bytes that are zeros instead of what was backed up. */
  bytes,
  /** The first of their ranges, in bytes from `start` up to but not including `end`. */
  ranges: z.array(z.object({ start: bytes, end: bytes })).max(mostGapRanges),
  /** How many ranges there are in all. */
  count: bytes,
  /** Its list of hashes is damaged. Any block may then be wrong, and `ranges` has only those that could not be read. */
  isUnchecked: z.boolean(),
});
export type DiskGaps = z.infer<typeof diskGapsSchema>;
