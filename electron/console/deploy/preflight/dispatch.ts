import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { Node } from '../context.ts';
import type { Probe } from '../facts/probe.ts';
import { DISPATCH_UNIT } from '../hostFiles.ts';
import { DISPATCH_PORT } from '../plan/dispatch.ts';
import { bad, doubtful, good } from './findings.ts';
import { firewallRemedy } from './firewall.ts';
import { answersPing, failingPaths } from './paths.ts';

/** The port on which hosts query each other must be free or already used by Minime. */
export async function checkDispatchPort(probe: Probe, host: string): Promise<Finding[]> {
  const listening = await probe.output(
    ...['ss', '--tcp', '--listening', '--numeric', '--processes', '--no-header'],
    `sport = :${DISPATCH_PORT}`,
  );
  const ours = (await probe.exec('systemctl', 'is-active', '--quiet', DISPATCH_UNIT)).code === 0;
  if (listening.trim() === '' || ours) {
    return [good('dispatch-port', `${host} has TCP port ${DISPATCH_PORT} for asking each other.`, { host })];
  }
  const program = /users:\(\("([^"]+)"/.exec(listening)?.[1] ?? 'Another program';
  return [
    bad('port-in-use', `TCP port ${DISPATCH_PORT} of ${host} is in use.`, {
      host,
      subject: String(DISPATCH_PORT),
      cause: `${program} listens there; hosts of a cluster ask each other at this port.`,
      remedy: 'Give that program another port.',
    }),
  ];
}

/**
 * Makes real connections between all hosts on all links, to the port on which they will query each other. One
 * working link is enough, so a failed link is only a warning while there is another. If two hosts do not
 * reach each other at all on a link, the heartbeat check reports it.
 */
export async function checkDispatch(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const failing = await failingPaths(spec, nodes, DISPATCH_PORT, signal);
  if (failing.length === 0)
    return [good('dispatch', `All hosts reach each other at TCP port ${DISPATCH_PORT}.`)];
  const findings: Finding[] = [];
  for (const path of failing) {
    if (!(await answersPing(path, signal))) continue;
    const { sender, receiver, link, source, target, hasOther } = path;
    const tell = hasOther ? doubtful : bad;
    findings.push(
      tell('dispatch-blocked', `${sender.name} cannot ask ${receiver.name} on link ${link}.`, {
        host: receiver.name,
        subject: String(link),
        cause: `${target} answers a ping, but TCP port ${DISPATCH_PORT} does not get through: a firewall.`,
        remedy: await firewallRemedy(receiver, source, { protocol: 'tcp', ports: [DISPATCH_PORT] }, signal),
      }),
    );
  }
  return findings;
}
