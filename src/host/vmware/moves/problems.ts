import type { Finding } from '../../../contract/finding.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';

/** What is wrong with a move. Pure. */
export const moveProblems = (move: KvmMove): Finding[] => [...failure(move), ...comparisonProblem(move)];

function failure({ name, from, phase, stuck, error, back }: KvmMove): Finding[] {
  const trouble = stuck ?? (phase === 'ready' ? undefined : error);
  if (trouble === undefined) return [];
  const { message, cause = '', remedy } = trouble;
  const way = back === undefined ? 'to KVM' : `back to ${from}`;
  return [
    {
      id: 'vmware-move-failed',
      severity: phase === (back === undefined ? 'failed' : 'moved') ? 'warning' : 'error',
      host: from,
      subject: name,
      title: `The move of ${name} ${way} ${stuck === undefined ? 'has failed' : 'is stuck'}.`,
      cause: `${message} ${cause}`.trim(),
      remedy,
    },
  ];
}

export function comparisonProblem({ name, from, phase, comparison }: KvmMove): Finding[] {
  if (phase !== 'moved' || comparison === undefined) return [];
  const about = { host: from, subject: name, cause: comparison.text };
  if (comparison.outcome === 'differs') {
    const title = `${name} on KVM lacks data that its old files on ${from} have.`;
    const remedy =
      "Change tracking has missed writes, or the old VM was started. Keep the old files. Choose Go back and move it again, or check the guest's file systems and data.";
    return [{ ...about, id: 'vmware-move-differs', severity: 'error', title, remedy }];
  }
  if (comparison.outcome !== 'unknown') return [];
  const title = `The old files of ${name} on ${from} could not be compared with what was moved.`;
  const remedy = "Check the guest's data before you delete them. Then remove the move from the list.";
  return [{ ...about, id: 'vmware-move-not-compared', severity: 'warning', title, remedy }];
}
