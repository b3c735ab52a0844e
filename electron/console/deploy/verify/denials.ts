import type { Finding } from '../../../../src/contract/finding.ts';
import { denialRemedy, recentDenials } from '../../../../src/provision/denials.ts';
import type { ClusterRef, ProofContext } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { doubtful } from '../preflight/findings.ts';

/** Of all hosts: what one of them cannot hear or reach may be denied on another. */
export async function denialsOn(
  { members }: ClusterRef,
  { hosts, signal }: ProofContext,
  withinMs: number,
): Promise<Finding[]> {
  const found = members.map(async ({ nodeName: host, hostId }) => {
    const remote = hosts.get(hostId);
    if (remote === undefined) return [];
    const denials = await recentDenials((...argv) => probeOf(remote, signal).exec(...argv), withinMs);
    return denials.map((denial, index) =>
      doubtful('access-denied', `${denial.by} denied an access on ${host} during the verification.`, {
        host,
        subject: String(index),
        cause: denial.line,
        remedy: denialRemedy(denial),
      }),
    );
  });
  return (await Promise.all(found)).flat();
}
