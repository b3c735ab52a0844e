import { z } from 'zod';

/** How the start of a VM on a host ended. */
export const startOutcomeSchema = z.discriminatedUnion('outcome', [
  /** `lostS`: set if it runs from a replica: the seconds of writes that are lost at most. */
  z.object({ outcome: z.literal('running'), lostS: z.number().optional() }),
  /** The VM is confirmed not to run. */
  z.object({ outcome: z.literal('failed'), reason: z.string() }),
  /**
   * Abandoned after the timeout. `stopped`: true if the VM is confirmed not to run; otherwise it may still
   * come up.
   */
  z.object({ outcome: z.literal('hung'), reason: z.string(), stopped: z.boolean() }),
  /** The signature of the definition is not valid. Nothing was done. */
  z.object({ outcome: z.literal('refused'), reason: z.string() }),
  /** The request arrived after `until`. Nothing was done. */
  z.object({ outcome: z.literal('late') }),
]);

export type StartOutcome = z.infer<typeof startOutcomeSchema>;

/** How the reason begins if a snapshot was taken on a host that died before it could save the definition. */
export const outdatedDefinition = 'Its saved definition is older than its disks';
