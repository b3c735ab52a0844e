import { z } from 'zod';

/** The one argument of a hook. */
export const hookPhases = ['before-job', 'before-vm', 'after-vm', 'after-job'] as const;
export type HookPhase = (typeof hookPhases)[number];

export const isClosing = (phase: HookPhase): boolean => phase.startsWith('after');

/** How long one hook may run in one phase. */
export const hookLimitMs = 10 * 60_000;

/** A file in the folder of hooks of a host. */
export const hookSchema = z.object({
  /** Its name in the folder. */
  name: z.string(),
  /** The beginning of its SHA-256, by which the hooks of the hosts are compared. Absent if it is not run. */
  digest: z.string().optional(),
  /** Why it is not run. */
  refused: z.string().optional(),
});
export type Hook = z.infer<typeof hookSchema>;

export const isRun = ({ refused }: Hook): boolean => refused === undefined;
