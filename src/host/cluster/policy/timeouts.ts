import type { EngineTiming, Fencing } from '../../../contract/cluster/clusterState.ts';
import { eitherName } from '../../../contract/cluster/fencingNames.ts';
import { witnessWaitS } from '../../../contract/cluster/fencingTime.ts';
import type { Finding } from '../../../contract/finding.ts';

/**
 * Finds timeouts that contradict each other. A host must be off before the others count it as off, and
 * fencing must not time out before that. Pure. Sources: sbd(8), and Pacemaker's documentation of the two
 * options.
 *
 * with a poison-pill disk | msgwait ≥ 2 × watchdog            | else a host that cannot read its pill counts as fenced before it resets
 *                         | stonith-timeout ≥ 1.2 × msgwait   | else fencing times out before it can succeed
 * with a watchdog alone   | stonith-watchdog-timeout set      | else no host ever counts as reset
 *                         | … ≥ 2 × watchdog                  | else a host counts as reset before it is
 *                         | … ≥ watchdog + consensus          | the same, for the last host to notice that it lost quorum
 *                         | stonith-timeout ≥ 1.2 × …         | else fencing times out before it can succeed
 * always                  | consensus ≥ 1.2 × token           | else hosts that still pass on the token count as lost (corosync.conf(5))
 */
export function timeoutProblems(method: Fencing['method'], timing: EngineTiming): Finding[] {
  return [
    ...fencingProblems(method, timing),
    ...consensusProblems(timing),
    ...witnessProblems(method, timing),
  ];
}

function fencingProblems(method: Fencing['method'], timing: EngineTiming): Finding[] {
  switch (method) {
    case 'sbd-disk':
      return poisonPillProblems(timing);
    case 'sbd-watchdog':
      return watchdogProblems(timing);
    case 'agent':
    case 'none':
      return [];
  }
}

function poisonPillProblems({ watchdogS, msgwaitS, stonithTimeoutS }: EngineTiming): Finding[] {
  if (msgwaitS === undefined) return [];
  const problems: Finding[] = [];
  if (watchdogS !== undefined && msgwaitS < 2 * watchdogS) {
    problems.push(
      misfit(
        'msgwait',
        `A host counts as reset ${msgwaitS} s after a poison pill, too early for a watchdog of ${watchdogS} s.`,
        'A host that cannot read its pill might still run while its VMs are started elsewhere.',
        `Stop the cluster engine on all hosts (systemctl stop pacemaker corosync), then deploy again: that initialises the poison-pill disk with a msgwait of ${2 * watchdogS} s.`,
      ),
    );
  }
  return [...problems, ...fencingTimeoutTooShort(stonithTimeoutS, msgwaitS, 'a poison pill')];
}

function fencingTimeoutTooShort(
  stonithTimeoutS: number | undefined,
  countsAfterS: number,
  what: string,
): Finding[] {
  if (stonithTimeoutS === undefined || stonithTimeoutS >= 1.2 * countsAfterS) return [];
  return [
    misfit(
      'stonith-timeout',
      `Fencing times out after ${stonithTimeoutS} s, before ${what} can take effect (${countsAfterS} s).`,
      'Fencing can never succeed, so no failover can begin.',
      `Set ${eitherName('stonith-timeout')} to at least ${Math.ceil(1.2 * countsAfterS)} s.`,
    ),
  ];
}

function witnessProblems(
  method: Fencing['method'],
  { witnessMs, watchdogS, consensusMs = 0, msgwaitS, stonithWatchdogTimeoutS }: EngineTiming,
): Finding[] {
  if (witnessMs === undefined || watchdogS === undefined || method === 'agent') return [];
  if (witnessMs > 1000 * watchdogS)
    return [
      misfit(
        'sync_timeout',
        `Hosts wait ${witnessMs / 1000} s for the witness, longer than their watchdog of ${watchdogS} s.`,
        'SBD then distrusts the quorum, and both hosts may reset.',
        'Deploy again.',
      ),
    ];
  const [waitS, neededS] = [
    method === 'sbd-disk' ? msgwaitS : stonithWatchdogTimeoutS,
    witnessWaitS(watchdogS, consensusMs, witnessMs),
  ];
  return (waitS ?? neededS) >= neededS
    ? []
    : [
        misfit(
          'witness',
          `A silent host counts as reset before the ${neededS} s that this takes with a witness.`,
          'It might still run while its VMs are started elsewhere.',
          'Deploy again.',
        ),
      ];
}

function consensusProblems({ tokenMs, consensusMs }: EngineTiming): Finding[] {
  // Corosync rounds the value if it calculates it itself.
  if (tokenMs === undefined || consensusMs === undefined || consensusMs >= 1.2 * tokenMs - 1) return [];
  return [
    misfit(
      'consensus',
      `Corosync gives its hosts ${consensusMs / 1000} s to agree on who is there, too short for a token of ${tokenMs / 1000} s.`,
      'A host that is only slow may be treated as lost, and fenced.',
      'Take consensus out of corosync.conf on all hosts, so that Corosync calculates it, or deploy again.',
    ),
  ];
}

function watchdogProblems({
  watchdogS,
  stonithWatchdogTimeoutS: wait,
  consensusMs = 0,
  stonithTimeoutS,
}: EngineTiming): Finding[] {
  if (wait === undefined || wait === 0) {
    return [
      misfit(
        'stonith-watchdog-timeout',
        'A silent host never counts as reset by its watchdog.',
        `${eitherName('stonith-watchdog-timeout')} is 0 or missing, and there is no other fence method.`,
        'Deploy again.',
      ),
    ];
  }
  // If the timeout is negative, Pacemaker waits for twice the watchdog timeout.
  if (watchdogS === undefined) return [];
  const waits = wait < 0 ? 2 * watchdogS : wait;
  const needed = Math.max(2 * watchdogS, watchdogS + consensusMs / 1000);
  const givenUp = fencingTimeoutTooShort(stonithTimeoutS, waits, 'its watchdog');
  if (waits >= needed) return givenUp;
  return [
    ...givenUp,
    misfit(
      'stonith-watchdog-timeout',
      `A silent host counts as reset after ${waits} s, too early for a watchdog of ${watchdogS} s.`,
      'It might still run while its VMs are started elsewhere.',
      `Set ${eitherName('stonith-watchdog-timeout')} to at least ${Math.ceil(needed)} s.`,
    ),
  ];
}

const misfit = (subject: string, title: string, cause: string, remedy: string): Finding => ({
  id: 'timeouts-do-not-fit',
  severity: 'error',
  subject,
  title,
  cause,
  remedy,
});
