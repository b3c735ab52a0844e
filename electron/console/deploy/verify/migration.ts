import type { Finding } from '../../../../src/contract/finding.ts';
import { type ClusterRef, nodesOf, type ProofContext } from '../context.ts';
import { testPath } from '../facts/answers.ts';
import { parseJson, probeOf } from '../facts/probe.ts';
import { checkMigration } from '../preflight/migration.ts';
import { deploymentRecordSchema, recordPath } from '../record.ts';

/** The links and the calls prove the other ports by working. Another check reports hosts that are not connected. */
export async function checkMigrationPorts(
  { members }: ClusterRef,
  context: ProofContext,
): Promise<Finding[]> {
  const nodes = nodesOf(
    members.filter(({ hostId }) => context.hosts.has(hostId)),
    context,
  );
  const [first, second] = nodes;
  if (first === undefined || second === undefined) return [];
  const probe = probeOf(first.remote, context.signal);
  // An embedded cluster that was never deployed has no network to try.
  if (!(await testPath(probe, '-e', recordPath))) return [];
  const { spec } = parseJson(
    deploymentRecordSchema,
    (await probe.text(recordPath)) ?? '',
    first.name,
    recordPath,
  );
  const known = nodes.filter(({ name }) => spec.hosts.some(({ nodeName }) => nodeName === name));
  const findings = await checkMigration(spec, known, context.signal);
  return known.length === spec.hosts.length ? findings : findings.filter(({ severity }) => severity !== 'ok');
}
