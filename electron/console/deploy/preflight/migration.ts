import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { migrationPortsOf } from '../firewall/firewall.ts';
import { rangeOf } from '../firewall/rules.ts';
import { doubtful, good } from './findings.ts';
import { firewallRemedy } from './firewall.ts';
import { failingPaths, type Path } from './paths.ts';

/**
 * Tries only the end of each host's range. libvirt hands them out from the first, and a QEMU that waits there
 * would take the probe for its VM. Failovers need no migration, so a closed port is a warning.
 */
export async function checkMigration(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const ranges = await Promise.all(nodes.map(({ remote }) => migrationPortsOf(probeOf(remote, signal))));
  const tried = [...new Set(ranges.map(({ last }) => last))];
  const findings: Finding[] = [];
  for (const port of tried) {
    for (const { sender, receiver, link, source, target } of await failingTwice(spec, nodes, port, signal)) {
      const range = ranges[nodes.indexOf(receiver)];
      if (range?.last !== port) continue;
      findings.push(
        doubtful(
          'migration-blocked',
          `${sender.name} does not reach the migration ports of ${receiver.name} on link ${link}.`,
          {
            host: receiver.name,
            subject: String(link),
            cause: `Maintenance and failback need TCP ports ${rangeOf(range, ' to ')}. Port ${port} of ${target} does not answer: a firewall, unless this link is down.`,
            remedy: await firewallRemedy(
              receiver,
              source,
              { protocol: 'tcp', ports: [range.first, port] },
              signal,
            ),
          },
        ),
      );
    }
  }
  return findings.length > 0
    ? findings
    : [
        good(
          'migration-ports',
          `All hosts reach each other at the end of the range for migration (up to TCP ${tried.join(', ')}).`,
        ),
      ];
}

/** The kernel also gives these ports to outgoing connections, and then the probe cannot listen. So the port below gets a try too. */
async function failingTwice(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  port: number,
  signal: AbortSignal,
): Promise<Path[]> {
  const failing = await failingPaths(spec, nodes, port, signal);
  const again = failing.length === 0 ? [] : await failingPaths(spec, nodes, port - 1, signal);
  return failing.filter((path) =>
    again.some(({ source, target }) => source === path.source && target === path.target),
  );
}
