import { z } from 'zod';
import { beatSchema, type Heard, stoppedAfterMs } from '../../../../contract/cluster/heartbeats.ts';
import { parseJson } from '../../../util/json.ts';

/** What one listener saw in its last pass. Times are milliseconds of CLOCK_MONOTONIC, which all processes share. */
export const viewSchema = z.object({
  via: z.enum(['storage', 'serial']),
  place: z.string(),
  self: z.string(),
  /** When the pass began to read. */
  at: z.number(),
  /** Why this host's own beat was not written. */
  notWritten: z.string().nullish(),
  hosts: z.record(
    z.string(),
    z.union([
      z.object({ problem: z.string() }),
      /** `since`: from when on `text` was seen unchanged. `text` is empty if there is no beat with a valid signature. */
      z.object({ since: z.number(), hasMoved: z.boolean(), text: z.string() }),
    ]),
  ),
});
export type View = z.infer<typeof viewSchema>;

export const monotonicMs = (): number => Number(process.hrtime.bigint() / 1_000_000n);

/** A host that stops SBD says so at least this long before a fencing that it misses is reported. See docs/failover.md. */
const freshMs = 3000;

/** Pure. */
export function heardIn({ via, place, self, at, notWritten, hosts }: View, now: number): Heard[] {
  return Object.entries(hosts).map(([host, seen]): Heard => {
    const where = { host, via, place };
    const unreadable = (cause: string): Heard => ({ ...where, state: 'unreadable', cause });
    if (now - at > freshMs) return unreadable('It does not answer.');
    if (host === self && typeof notWritten === 'string')
      return { ...where, state: 'stopped', cause: notWritten };
    if ('problem' in seen) return unreadable(seen.problem);
    if (seen.text === '') return { ...where, state: 'missing' };
    const last = beatSchema.safeParse(parseJson(seen.text)).data;
    if (last === undefined) return unreadable('Its beat is from a newer version of Minime.');
    if (at - seen.since >= stoppedAfterMs) return { ...where, state: 'stopped', last };
    return seen.hasMoved
      ? { ...where, state: 'beating', last }
      : unreadable('It was not watched for long enough yet.');
  });
}
