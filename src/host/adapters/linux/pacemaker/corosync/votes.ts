import type { Runner } from '../../../../ports/runner.ts';

/**
 * Sets the votes of these nodes, by their IDs, and the expected votes. Corosync refuses each single change
 * that would cost the quorum, and each expectation below the votes that are present. Which order passes
 * depends on whether the witness votes at that moment. So all changes are tried once, and must then succeed.
 */
export async function setVotes(
  runner: Pick<Runner, 'run' | 'must'>,
  byNodeId: ReadonlyMap<number, number>,
  expected: number,
): Promise<void> {
  // Votes are taken away first, since Corosync raises its expectation to any higher sum.
  const changes = [...byNodeId]
    .sort(([, one], [, other]) => one - other)
    .map(([nodeId, votes]) => ['corosync-quorumtool', '-n', String(nodeId), '-v', String(votes)]);
  const expect = ['corosync-quorumtool', '-e', String(expected)];
  for (const argv of [...changes, expect]) await runner.run(argv);
  for (const argv of [...changes, expect]) await runner.must(argv);
}
