import { z } from 'zod';
import { limits } from '../limits.ts';
import { pointNameSchema } from './pointPlace.ts';

/*
 * The logbook says what was done for each VM on each day. A repository cannot tell that, because its retention deletes
 * restore points, and a failure leaves nothing there. Each host writes a book of its own, with a page for each day.
 */

/** A day in the time zone of the hosts: 2026-12-31. Days sort as their texts do. */
export const daySchema = z.iso.date();

/** A backup counts for the day on which it was scheduled, if it is made within these twelve hours. */
export const nightMs = 12 * 3_600_000;

/** The name of the host that writes the book, a dot, and the beginning of its machine ID. */
export const bookSchema = z.string().regex(/^\w[\w.-]{0,299}$/);

const times = z.number().int().nonnegative();
export const longestLogText = 300;
const text = z.string().max(longestLogText);

export const loggedPointSchema = z.object({
  /** The end of its lock in a vault, in Unix milliseconds. Absent if it is not locked. */
  lockedUntil: z.number().optional(),
  /** The disks that it lacks although no admin has left them out, as a list for people. */
  lacks: text.optional(),
});
export type LoggedPoint = z.infer<typeof loggedPointSchema>;

export type LoggedWork = 'back-up' | 'copy' | 'verify' | 'test-boot';

/** One kind of work for one VM and repository. A line of `back-up` without points says that one was due, or has failed. */
export const logLineSchema = z.object({
  /** A `LoggedWork`, or a kind of a later release. */
  kind: text,
  uuid: text,
  name: text,
  repository: text,
  /** The days of the week on which jobs backed the VM up at that time, from 1 for Monday to 7. */
  weekdays: z.array(z.number().int().min(1).max(7)).max(7).optional(),
  /** The restore points of this day, by name. A copy stands on the day of its original. */
  points: z.record(pointNameSchema, loggedPointSchema).optional(),
  /** How many verifications or test boots have passed. */
  passed: times.optional(),
  /** How many test boots could not tell whether the guest has booted. */
  unclear: times.optional(),
  /** How many attempts have failed. */
  failed: times.optional(),
  /** Set if copies were overdue on this day. None may even have begun, if their repository is away. */
  isLate: z.literal(true).optional(),
  /** Why the last attempt has failed, or why none could begin. */
  error: text.optional(),
});
export type LogLine = z.infer<typeof logLineSchema>;

export const logPageSchema = z.object({
  book: bookSchema,
  day: daySchema,
  /** Grows with each change. Of two versions of a page, the higher one counts. */
  revision: times,
  lines: z.array(logLineSchema).max(limits.logbookLines.value),
});
export type LogPage = z.infer<typeof logPageSchema>;

export const dayRangeSchema = z.object({ from: daySchema, to: daySchema });
export type DayRange = z.infer<typeof dayRangeSchema>;

/** What the connected hosts of a cluster have of a range of days. */
export const logbookSchema = z.object({
  pages: z.array(logPageSchema),
  /** The day of the oldest page that any host has. Absent if none has any. */
  first: daySchema.optional(),
  /** The day that the hosts have now. */
  today: daySchema,
  /** The hosts that did not answer, or whose release keeps no logbook. */
  silent: z.array(z.string()),
});
export type Logbook = z.infer<typeof logbookSchema>;

/** The day of a moment, in the time zone of this machine. */
export function localDay(at: number): string {
  const offsetMs = new Date(at).getTimezoneOffset() * 60_000;
  return new Date(at - offsetMs).toISOString().slice(0, 10);
}
