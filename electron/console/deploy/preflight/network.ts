import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { Node, ProofContext } from '../context.ts';
import type { Design } from '../plan/design.ts';
import { hasPortsToOpen } from '../plan/firewall.ts';
import type { Inspection } from '../plan/inspection.ts';
import { checkDispatch } from './dispatch.ts';
import { doubtful } from './findings.ts';
import { checkHeartbeat } from './heartbeat.ts';
import { answersPing, pathsOf } from './paths.ts';

type PortCheck = (spec: DeploymentSpec, nodes: readonly Node[], signal: AbortSignal) => Promise<Finding[]>;

/** Leaves out the hosts whose ports the plan has yet to open, and then does not say that all is well. */
export async function amongOpen(
  check: PortCheck,
  spec: DeploymentSpec,
  hosts: readonly Inspection[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const open = hosts.filter((host) => !hasPortsToOpen(spec, host)).map(({ node }) => node);
  const findings = open.length < 2 ? [] : await check(spec, open, signal);
  return open.length === hosts.length ? findings : findings.filter(({ severity }) => severity !== 'ok');
}

/** What can be said of a host that `amongOpen` leaves out. */
export async function checkClosed(
  spec: DeploymentSpec,
  { name: host }: Node,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const paths = pathsOf(spec, nodes).filter(({ receiver }) => receiver.name === host);
  const answers = await Promise.all(paths.map((path) => answersPing(path, signal)));
  return [
    {
      id: 'ports-to-open',
      severity: 'info',
      host,
      title: `Deployment will open the ports of the cluster in the firewall of ${host}.`,
      cause:
        'They were not tested yet. Deployment tries the heartbeat and calls before it erases a disk, and migration at the end.',
    },
    ...paths
      .filter((_, index) => !answers[index])
      .map(({ sender, link, target }) =>
        doubtful('heartbeat-not-tested', `Link ${link} from ${sender.name} to ${host} was not tested.`, {
          host,
          subject: String(link),
          cause: `Its port is not open yet, and ${target} does not answer a ping.`,
          remedy: 'Unless the firewall drops pings, check cables, VLAN and addresses of this network.',
        }),
      ),
  ];
}

/** Makes up for what preflight had to leave out. Throws `conflict` if no cluster could work with these ports. */
export async function proveOpenedPorts(
  { spec, hosts }: Design,
  { reporter, signal }: Pick<ProofContext, 'reporter' | 'signal'>,
): Promise<void> {
  if (!hosts.some((host) => hasPortsToOpen(spec, host))) return;
  const nodes = hosts.map(({ node }) => node);
  const findings = (
    await Promise.all([checkHeartbeat, checkDispatch].map((check) => check(spec, nodes, signal)))
  ).flat();
  for (const finding of findings) reporter.finding(finding);
  const obstacle = findings.find(({ severity }) => severity === 'error');
  if (obstacle === undefined) return;
  const { host, title, cause, remedy } = obstacle;
  throw new MinimeError({ kind: 'conflict', host, message: `${title} No disk was erased.`, cause, remedy });
}
