import { z } from 'zod';
import { type Finding, findingSchema, severityRank } from '../finding.ts';
import { isOfFamily } from '../findingIds.ts';

/** Longer titles are truncated on both sides of the comparison. */
const maxTitleLength = 200;
/** Of one kind of risk. */
export const maxAccepted = 2000;
export const maxAcceptedLength = 200;

/**
 * An admin has acknowledged a problem. While this applies, all consoles collapse the problem and do not count
 * it.
 */
export const acknowledgementSchema = z.object({
  /** Identifies the problem, by its `id`, `host` and `subject` (`problemId`). */
  problem: z.string().min(1).max(400),
  /** Title of the problem when it was acknowledged. */
  title: z.string().max(maxTitleLength),
  /** Its severity at that time. */
  severity: findingSchema.shape.severity,
  /** The admin, as user and machine. */
  by: z.string().max(200),
  /** Unix milliseconds, by the clock of the host that recorded it. */
  at: z.number().int().nonnegative(),
  /**
   * Applies until this time, even if the title of the problem changes. Absent if it applies until the title
   * changes.
   */
  until: z.number().int().nonnegative().optional(),
  /** What the admin wrote about it. */
  note: z.string().max(200).optional(),
  /** Set if the admin has accepted a risk, which does not expire: the UUIDs of VMs, or whatever else the risk is about. */
  accepted: z.array(z.string().max(maxAcceptedLength)).max(maxAccepted).optional(),
});
export type Acknowledgement = z.infer<typeof acknowledgementSchema>;

/**
 * An admin's request to acknowledge a problem. `forHours` is absent if it applies until the problem changes.
 */
export const newAcknowledgementSchema = acknowledgementSchema
  .pick({ problem: true, title: true, severity: true, note: true, accepted: true })
  .extend({
    forHours: z
      .number()
      .int()
      .positive()
      .max(24 * 31)
      .optional(),
  });
export type NewAcknowledgement = z.infer<typeof newAcknowledgementSchema>;

/** Identifies a problem within a cluster, independent of its title. */
export const problemId = ({ id, host, subject }: Pick<Finding, 'id' | 'host' | 'subject'>): string =>
  [id, host ?? '', subject ?? ''].join('|').slice(0, 400);

/** With the VMs that are down: "1 VM is down" may be about another one tomorrow. */
export function problemTitle({ title, down = [] }: Pick<Finding, 'title' | 'down'>): string {
  const names = down.map(({ name }) => name).sort();
  return (names.length === 0 ? title : `${title} (${names.join(', ')})`).slice(0, maxTitleLength);
}

/**
 * True if the acknowledgement applies to the problem in its present form. It never applies to a problem that
 * became more severe. Does not check whether `until` has passed.
 */
export function covers({ problem, title, severity, until }: Acknowledgement, finding: Finding): boolean {
  if (problem !== problemId(finding) || severityRank[finding.severity] < severityRank[severity]) return false;
  // An error cannot become more severe: only its title shows that more VMs are down, or have no backup.
  const goesByTitle =
    finding.severity === 'error' || (finding.severity === 'warning' && isOfFamily(finding.id, 'backup-vms'));
  return (until !== undefined && !goesByTitle) || title === problemTitle(finding);
}
