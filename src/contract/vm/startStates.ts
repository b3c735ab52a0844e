import { z } from 'zod';
import { vmUuidSchema } from './vm.ts';

/** One state from which a VM that is down can be started. */
export const startStateSchema = z.object({
  /** What holds the state. `old-disks` are those that the VM had before a failover. */
  kind: z.enum(['replica', 'old-disks', 'restore-point', 'vault']),
  /** The name of the host or of the repository that has the state. */
  place: z.string(),
  /** The Linux host that takes the request to start a replica or old disks. */
  node: z.string().optional(),
  /** The ID of the old disks, or the name of the restore point. */
  id: z.string().optional(),
  /** Where the repository is. */
  folder: z.string().optional(),
  /** When the VM had this state, in Unix milliseconds. */
  at: z.number(),
  /** Seconds of writes that a start from it would lose, at most. */
  lossS: z.number(),
  /** What else the state lacks, in a sentence. */
  note: z.string().optional(),
});
export type StartState = z.infer<typeof startStateSchema>;

export const startStatesSchema = z.object({
  /** The newest state comes first. */
  states: z.array(startStateSchema),
  /** What could not be asked, or cannot start, in sentences. */
  gaps: z.array(z.string()),
});
export type StartStates = z.infer<typeof startStatesSchema>;

/** Repositories and vaults may take long to answer, so a console first asks without `withBackups`. */
export const startStatesQuestionSchema = z.object({ uuid: vmUuidSchema, withBackups: z.boolean() });

export function stateInWords({ kind, place }: StartState): string {
  return {
    replica: `Replica on ${place}`,
    'old-disks': `Old disks on ${place}`,
    'restore-point': `Restore point in ${place}`,
    vault: `Copy in the vault ${place}`,
  }[kind];
}
