import { z } from 'zod';
import { siteStopLimitsS } from './pause.ts';

/** A host forgets the oldest times beyond this number. */
export const mostStopTimes = 5000;

/** A shutdown that Minime has asked a VM for. */
export const vmStopSchema = z.object({
  /** UUID of the VM. */
  uuid: z.string().max(100),
  /** When that ended, in Unix milliseconds. */
  at: z.number(),
  /** Seconds from the request until then. */
  seconds: z.number().nonnegative(),
  /** `off`: it shut down. `forced`: it was forced off. `late`: it still ran when Minime stopped waiting. */
  outcome: z.enum(['off', 'forced', 'late']).catch('late'),
});
export type VmStop = z.infer<typeof vmStopSchema>;

/** What a host knows of how long shutdowns take. */
export const stopTimesSchema = z.object({
  /** The measured shutdowns of the VMs of all hosts, newest first. */
  vms: z.array(vmStopSchema).max(mostStopTimes),
  /** Seconds that this host needed after its VMs in the last stop of the site, mostly for replicas. */
  afterVmsS: z.number().nonnegative().optional(),
});
export type StopTimes = z.infer<typeof stopTimesSchema>;

/**
 * For each VM, the last shutdown that ended by itself and the last that did not, newest first. Both are kept,
 * because a VM that was forced off after some seconds says nothing about the minutes that it needs.
 */
export function newestStops(stops: readonly VmStop[]): VmStop[] {
  const newest = new Map<string, VmStop>();
  for (const stop of [...stops].sort((a, b) => b.at - a.at)) {
    const key = `${stop.uuid} ${stop.outcome === 'off'}`;
    if (!newest.has(key)) newest.set(key, stop);
  }
  return [...newest.values()];
}

export const upsSchema = z.object({
  /** Seconds from the order to stop until the UPS cuts the power. Absent if no admin has given them. */
  seconds: z.number().int().min(siteStopLimitsS.least).max(siteStopLimitsS.most).optional(),
});
