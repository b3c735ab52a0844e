/** The promises that a case can break. */
export type Rule =
  | 'runs-twice'
  | 'outdated-start'
  | 'outdated-backup'
  | 'good-copy-removed'
  | 'writes-lost'
  | 'newest-point-removed'
  | 'down-although-it-could-run'
  | 'down-in-silence'
  | 'false-all-clear'
  | 'false-alarm'
  | 'forbidden-start'
  | 'no-replica'
  | 'written-below-mount-point'
  | 'needless-fencing'
  | 'needless-kill'
  | 'left-hanging'
  | 'bad-stop'
  | 'bad-update'
  | 'never-ends'
  | 'safe-order-refused'
  | 'done-without-effect'
  | 'defect';

/**
 * Why a wanted VM may be down, and the largest share of all cases in which each reason may occur. A reason excuses the
 * restart, but never the silence: the admin must still be told.
 */
const reasons = {
  /** It went down where Minime restarts nothing: on an unprotected ESXi host, a single host, or outside a cluster. */
  unprotected: 0.1,
  /** No Linux host has quorum. */
  'no-quorum': 0.09,
  /** An admin has paused high availability, and has not resumed it on all hosts that are up. */
  paused: 0.03,
  /** An admin has switched the site off, and too few hosts are on again for a quorum. If none is, nobody can report. */
  'site-is-off': 0.07,
  /** A stop of the site has missed a Linux host, which took the ESXi VM for shut down. Those that know better are off. */
  'stopped-without-the-keeper': 0.007,
  /** An update has shut it down, as its preview had said, and has stopped before its host was back in service. */
  'stopped-for-update': 0.02,
  /** No Linux host can mount the quorum disk that the keeper of the ESXi hosts needs. */
  'no-keeper': 0.003,
  /** A change of the cluster was cut off, and waits for the admin to repeat it. */
  'half-deployed': 0.005,
  /** The quorum disk with its definition is gone, stalled or read-only. */
  'quorum-disk-is-away': 0.015,
  /** Its only disk is in a host that is off or outside the cluster. */
  'disk-is-away': 0.03,
  /** Its host lives, but has lost the disk that holds it. The admin repairs that, or starts the replica. */
  'data-disk-has-failed': 0.02,
  /** Nothing can prove that its host, or one that is missing after a cold start, is off, and no admin has confirmed that. */
  'not-proved-off': 0.01,
  /** No disk holds a replica that is whole, and within the loss limit. */
  'no-replica-within-limit': 0.01,
  /** Its host was shut down cleanly while no replica could take its last writes. Only an admin gives those up. */
  'replica-missed-the-shutdown': 0.002,
  /** Its host lives, so nothing fails over, but cannot start it: it is in maintenance, unplugged, or broken. */
  'host-is-unfit': 0.015,
  /** Each host that reaches its disk or replica is off, in maintenance, or broken. */
  'no-host': 0.007,
  /** Each host that could start it has too little memory. */
  'no-room': 0.008,
  /** One of two hosts has failed seconds after they met, so the other cannot know whether its own records are old. */
  'pair-had-just-met': 0.002,
  /** An admin has started it on a host without quorum, which could record that nowhere, and has then failed. */
  'started-without-quorum': 0.001,
  /** It was down, and its restore has ended with an error after the new copy was defined. The admin starts that. */
  'restore-has-failed': 0.007,
  /** It has crashed more often than the policy allows, or two hosts have failed just after they started it. */
  'failed-too-often': 0.005,
  /** It has crashed on an ESXi host that marks a crash and a power-off alike. */
  'crash-looks-like-power-off': 0.003,
  /** An outdated copy runs, which Minime never stops by itself. */
  'other-copy-runs': 0.005,
  /** Two copies claim to be the VM, since an admin had one started from its old disks. */
  'admin-must-choose': 0.002,
};
export type Reason = keyof typeof reasons;

/** What the judge lets pass, and the largest share of all cases in which it may do so. */
export const excuses = {
  ...reasons,
  /** The admin took a living host for dead, or switched one on against a warning, so an old copy runs too. */
  'admin-was-wrong': 0.06,
  /** A preview asked the admin to make sure that a host is off. It was not, and the admin gave the order up. */
  'admin-checked-first': 0.12,
  /** A change of the cluster has failed, and has left hosts without an agent. Until it can be repeated. */
  'agents-half-installed': 0.002,
  /** An unprotected VM has run only between two looks of the agent, which so never saw it run. */
  'unprotected-for-seconds': 0.002,
  /** An unprotected ESXi host cannot tell a crash from a shutdown, and nobody wants a mail at each shutdown. */
  'crash-taken-for-shutdown': 0.002,
  /** A VM is down on a host that the admin has removed, after a dialog that names it and says that nobody will tell. */
  'left-with-its-host': 0.045,
  /** ESXi's own autostart has started an old copy, as a preview had warned. An error must name the VM. */
  'autostart-was-announced': 0.012,
  /** A host has started its old disks on the word of an admin, who was warned of that. */
  'old-disks-were-announced': 0.002,
  /** Hosts that were confirmed off have come back apart from those that went on, against a warning, with old data. */
  'returned-apart': 0.002,
  /** A host has stopped its guests in time, but storage that hangs keeps it from powering off with the site. */
  'storage-delays-poweroff': 0.004,
  /** A guest is left in the memory of an ESXi host without storage, where it cannot write. */
  'in-memory-only': 0.002,
  /** A guest crashed on an unplugged ESXi host. Its lock ended as if that host had lost its storage, so it was fenced. */
  'crash-out-of-sight': 0.001,
  /** ESXi's autostart has started a VM that an admin had shut down, and it ran for some seconds only. */
  'autostart-for-seconds': 0.001,
  /** A VM that was to be off has started on an unplugged ESXi host, and has gone down before anybody could see it. */
  'started-out-of-sight': 0.001,
  /** Hosts without quorum may have missed the start of a VM, and can only say that VMs stay down. Until the repairs. */
  'named-as-a-group': 0.005,
  /** An unprotected VM is down while no Linux host is up, as on a dead single host. It is judged after the repairs. */
  'unprotected-and-nobody-to-report': 0.012,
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
