import { z } from 'zod';
import { failoverKinds } from '../../../contract/cluster/failover.ts';

const uuid = z.string();
const host = z.string();
const reason = z.string();

/** An event in the journal of a failover, written before anyone acts on it. Times in Unix milliseconds. */
export const journalEventSchema = z.discriminatedUnion('what', [
  /** An owner starts work. The first such event with this ID begins the failover. */
  z.object({
    what: z.literal('begun'),
    owner: host,
    kind: z.enum(failoverKinds),
    /** All home hosts that this failover handles at that time. Its ID comes from the first one. */
    homes: z.array(host),
    /** How the host was lost, as text. */
    loss: z.string(),
  }),
  z.object({ what: z.literal('surveyed'), silent: z.array(host) }),
  z.object({
    what: z.literal('planned'),
    vms: z.array(
      z.object({ uuid, name: z.string(), host: host.nullable(), position: z.number().optional() }),
    ),
  }),
  z.object({ what: z.literal('starting'), uuid, name: z.string(), host }),
  z.object({ what: z.literal('started'), uuid, host, lostS: z.number().optional() }),
  z.object({ what: z.literal('failed'), uuid, host, reason }),
  /** If `stopped` is false, the VM may still come up and must not be started elsewhere. */
  z.object({ what: z.literal('hung'), uuid, host, reason, stopped: z.boolean() }),
  z.object({ what: z.literal('refused'), uuid, reason }),
  z.object({ what: z.literal('elsewhere'), uuid, host }),
  z.object({ what: z.literal('down'), uuid, reason }),
  /** The VM ran or was being started there, and is confirmed not to run there any more. */
  z.object({ what: z.literal('lost'), uuid, host, reason }),
  /** The host was lost right after it began to start the VM, which may be the cause. */
  z.object({ what: z.literal('host-died'), uuid, host, diedAt: z.number() }),
  /** The VM is on the quorum disk of the host that it runs on, so its data on this disk can go. */
  z.object({ what: z.literal('handed'), uuid, name: z.string(), host }),
  z.object({ what: z.literal('ended') }),
  /** An event of a newer version. Its line counts, so that the next one gets a new number. */
  z.object({ what: z.literal('other') }),
]);
export type JournalEvent = z.infer<typeof journalEventSchema>;

export const journalLineSchema = z.object({
  clusterId: z.string(),
  home: host,
  /** ID of the failover. */
  id: z.uuid(),
  /** Increases with each line, starting at 1, so that no old line can be added again unnoticed. */
  seq: z.number().int().positive(),
  at: z.number(),
  event: journalEventSchema.catch({ what: 'other' }),
});
export type JournalLine = z.infer<typeof journalLineSchema>;

/** The valid lines in order, and what was wrong with the others. */
export interface JournalContent {
  lines: JournalLine[];
  /** Lines with an invalid signature or in the wrong place, but not lines that a crash cut short. */
  rejected: { line: number; cause: string }[];
}

export const emptyJournal: JournalContent = { lines: [], rejected: [] };
