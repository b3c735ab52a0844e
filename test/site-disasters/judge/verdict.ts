/** The promises that a case can break. */
export type Rule =
  | 'runs-twice'
  | 'outdated-start'
  | 'outdated-backup'
  | 'good-copy-removed'
  | 'writes-lost'
  | 'newest-point-removed'
  | 'down-in-silence'
  | 'needless-fencing'
  | 'never-ends'
  | 'safe-order-refused'
  | 'defect';

/** What the judge lets pass, and the largest share of all cases in which it may do so. */
export const excuses = {
  /** ESXi's own autostart has started an old copy, as a preview had warned. An error must name the VM. */
  'autostart-was-announced': 0.02,
  /** A host has started its old disks on the word of an admin, who was warned of that. */
  'old-disks-were-announced': 0.002,
  /** A guest is left in the memory of an ESXi host without storage, where it cannot write. */
  'in-memory-only': 0.002,
  /** A guest crashed on an unplugged ESXi host. Its lock ended as if that host had lost its storage, so it was fenced. */
  'crash-out-of-sight': 0.001,
  /** ESXi's autostart has started a VM that an admin had shut down, and it ran for some seconds only. */
  'autostart-for-seconds': 0.001,
  /** A VM went down where Minime was told not to restart it: on an unprotected ESXi host, or outside a cluster. */
  unprotected: 0.21,
  /** Hosts without quorum may have missed the start of a VM, and can only say that VMs stay down. Until the repairs. */
  'named-as-a-group': 0.005,
  /** While a VM was down, no Linux host was up that could have said so. It is judged after the repairs. */
  'nobody-to-report': 0.01,
};
export type Excuse = keyof typeof excuses;

export interface Failure {
  rule: Rule;
  /** Tells failures of one rule apart, in words that do not depend on the case. */
  how: string;
  text: string;
}

export const kindOf = ({ rule, how }: Failure): string => `${rule} (${how})`;

export class Verdict {
  /** The first one. What follows from it would only confuse. */
  failure: Failure | undefined;
  readonly excused = new Set<Excuse>();

  fail(rule: Rule, how: string, text: string): void {
    this.failure ??= { rule, how, text };
  }
}

/** The excuses that were needed too often. Four standard deviations are left to chance. */
export const overused = (counts: Partial<Record<Excuse, number>>, cases: number): Excuse[] =>
  (Object.keys(excuses) as Excuse[]).filter((excuse) => {
    const allowed = excuses[excuse] * cases;
    return (counts[excuse] ?? 0) > allowed + 4 * Math.sqrt(allowed) + 1;
  });
