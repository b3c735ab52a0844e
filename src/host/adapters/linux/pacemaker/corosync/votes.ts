import type { Runner } from '../../../../ports/runner.ts';

/**
 * Sets the votes of these nodes, by their IDs, and the expected votes if given. Corosync refuses each single change
 * that would cost the quorum, and each expectation below the votes that are present. Which order passes
 * depends on whether the witness votes at that moment. So those that are refused are repeated at the end.
 */
export async function setVotes(
  runner: Pick<Runner, 'run' | 'must'>,
  byNodeId: ReadonlyMap<number, number>,
  expected: number | undefined,
): Promise<void> {
  // Votes are taken away first, since Corosync raises its expectation to any higher sum.
  const changes = [...byNodeId]
    .sort(([, one], [, other]) => one - other)
    .map(([nodeId, votes]) => ['corosync-quorumtool', '-n', String(nodeId), '-v', String(votes)]);
  if (expected !== undefined) changes.push(['corosync-quorumtool', '-e', String(expected)]);
  const refused = [];
  for (const argv of changes) if ((await runner.run(argv)).code !== 0) refused.push(argv);
  for (const argv of refused) await runner.must(argv);
}
