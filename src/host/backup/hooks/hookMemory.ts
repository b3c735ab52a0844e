import { z } from 'zod';
import { errorInfoSchema } from '../../../contract/errors.ts';

export const hookMemorySchema = z
  .object({
    /** Closing phases that are still to run, oldest first. The next agent runs those that this one leaves. */
    owed: z.array(
      z.object({ phase: z.enum(['after-vm', 'after-job']), variables: z.record(z.string(), z.string()) }),
    ),
    /** Closing hooks whose last run for a job or a VM failed. */
    failed: z.array(
      z.object({
        name: z.string(),
        digest: z.string(),
        phase: z.string(),
        subject: z.string(),
        error: errorInfoSchema,
      }),
    ),
  })
  .partial();
export type HookMemory = z.infer<typeof hookMemorySchema>;

/** Keeps that across restarts of the agent and of the host. */
export interface HookStore {
  readonly hooks: HookMemory;
  /** Changes `hooks` at once, and then saves it. Never rejects. */
  noteHooks(change: HookMemory): Promise<void>;
}
