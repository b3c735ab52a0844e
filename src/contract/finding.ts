import { z } from 'zod';
import type { FindingId } from './findingIds.ts';
import { namedCopySchema } from './vm/copies.ts';

/**
 * A statement about a host, a VM or a cluster: a preflight result, a reason why a VM is unprotected, a
 * problem on the Overview. `id` is stable (kebab-case), so that tests and the UI can branch on it.
 */
export const findingSchema = z.object({
  /** The kind of finding. Programs should go by this, not by the texts. */
  id: z.string() as unknown as z.ZodType<FindingId, FindingId>,
  /** How serious it is. */
  severity: z.enum(['ok', 'info', 'warning', 'error']),
  /** Node name or address of the host it concerns. Absent if it concerns the whole cluster. */
  host: z.string().optional(),
  /** What it concerns: a device path, a VM name, a link number … */
  subject: z.string().optional(),
  /** What is the case, in one sentence. */
  title: z.string(),
  /** Why. */
  cause: z.string().optional(),
  /** What the admin can do about it. */
  remedy: z.string().optional(),
  /** A command for the remedy, ready to be run as root on a host. */
  command: z.string().optional(),
  /** Timeouts of a deployment that the check has found to be safe, and that are shorter than the chosen ones. */
  offers: z.object({ tokenMs: z.number().optional(), watchdogS: z.number().optional() }).optional(),
  /**
   * VMs that should run and are down, if the finding is about them. The admin can start them now or leave
   * them off. `isLost`: its disk or its definition is gone, so it can only be restored from a backup.
   * `reason`: its own cause, if the finding may be about several.
   */
  down: z
    .array(
      z.object({
        uuid: z.string(),
        name: z.string(),
        isLost: z.literal(true).optional(),
        reason: z.string().optional(),
      }),
    )
    .optional(),
  /** VMs whose own disks have failed. The admin can start each from its replica, or from another state. */
  stranded: z.array(z.object({ uuid: z.string(), name: z.string() })).optional(),
  /** Running VMs whose network has no uplink on `host`. The admin can migrate them. */
  cutOff: z.array(z.object({ uuid: z.string(), name: z.string() })).optional(),
  /** A copy of a VM that is not the VM, or not the only one. The admin can choose or remove it. */
  copy: namedCopySchema.optional(),
});

export type Finding = z.infer<typeof findingSchema>;

/** For sorting: the most severe findings come first. */
export const severityRank: Readonly<Record<Finding['severity'], number>> = {
  error: 0,
  warning: 1,
  info: 2,
  ok: 3,
};

/** For a note in plain text. */
export const inSentences = ({ title, cause, remedy }: Pick<Finding, 'title' | 'cause' | 'remedy'>): string =>
  [`${title.replace(/\.$/, '')}.`, cause, remedy].filter(Boolean).join(' ');
