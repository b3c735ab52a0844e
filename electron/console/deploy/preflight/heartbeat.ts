import { randomBytes } from 'node:crypto';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { inParallel, type Node } from '../context.ts';
import { heartbeatPorts } from '../corosync-conf/format.ts';
import { bad, doubtful, good } from './findings.ts';
import { firewallRemedy } from './firewall.ts';
import { addressOf, answersPing } from './paths.ts';
import { runProbeScript } from './probeScript.ts';
import { UDP_PROBE } from './udpProbe.ts';

/**
 * Hosts start at different times, a busy one seconds later. Each sends greetings for at most this long, and
 * stops early once it has heard from all others.
 */
const PROBE_S = 20;

/** What one host heard: for each link, the numbers of the peers. Null if the port of that link is in use. */
type Heard = Map<number, Set<number> | null>;

/**
 * Sends real datagrams between all hosts on all links, on the ports that Corosync will use. That also detects
 * firewalls.
 */
export async function checkHeartbeat(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const links = Math.min(...spec.hosts.map((host) => host.linkAddresses.length));
  const ports = heartbeatPorts(spec.transport, links).map(([port]) => port ?? 0);
  const token = randomBytes(8).toString('hex');
  const heard = await inParallel(
    signal,
    nodes.map((_, own) => (either) => listen({ spec, nodes, ports, token }, own, either)),
  );
  const findings: Finding[] = [];
  for (const [link, port] of ports.entries()) {
    const before = findings.length;
    for (const [to, receiver] of nodes.entries()) {
      for (const [from, sender] of nodes.entries()) {
        if (from === to) continue;
        const problem = await judge(
          { spec, link, port, sender, receiver },
          heard[from],
          heard[to],
          from,
          signal,
        );
        if (problem !== null) findings.push(problem);
      }
    }
    if (findings.length === before) {
      findings.push(
        good('heartbeat-link', `All hosts reach each other on heartbeat link ${link} (UDP ${port}).`, {
          subject: String(link),
        }),
      );
    }
  }
  return findings;
}

interface Path {
  spec: DeploymentSpec;
  link: number;
  port: number;
  sender: Node;
  receiver: Node;
}

/**
 * | sender's port | receiver's port | heard | verdict                                             |
 * |---------------|-----------------|-------|-----------------------------------------------------|
 * | free          | free            | yes   | fine                                                |
 * | free          | free            | no    | error: firewall if it answers a ping, else network  |
 * | in use        | any             | –     | by ping only: a heartbeat runs there already        |
 * | any           | in use          | –     | likewise                                            |
 */
async function judge(
  path: Path,
  sent: Heard | undefined,
  received: Heard | undefined,
  from: number,
  signal: AbortSignal,
): Promise<Finding | null> {
  const { spec, link, port, sender, receiver } = path;
  const mine = received?.get(link);
  const testable = mine !== null && sent?.get(link) !== null;
  if (testable && mine?.has(from) === true) return null;
  const source = addressOf(spec, sender.name, link);
  const target = addressOf(spec, receiver.name, link);
  const answers = await answersPing({ sender, source, target }, signal);
  const about = { host: receiver.name, subject: String(link) };
  if (!testable) {
    if (answers) return null;
    return doubtful(
      'heartbeat-not-tested',
      `Link ${link} from ${sender.name} to ${receiver.name} was not tested.`,
      {
        ...about,
        cause: `UDP port ${port} is in use on one of them, and ${target} does not answer a ping.`,
        remedy: 'If this cluster is already running, its own state shows whether the link is up.',
      },
    );
  }
  if (answers) {
    return bad(
      'heartbeat-blocked',
      `${receiver.name} gets nothing from ${sender.name} on heartbeat link ${link}.`,
      {
        ...about,
        cause: `${target} answers a ping, but UDP port ${port} does not get through: a firewall.`,
        remedy: await firewallRemedy(
          receiver,
          source,
          { protocol: 'udp', ports: heartbeatPorts(spec.transport, link + 1).flat() },
          signal,
        ),
      },
    );
  }
  return bad(
    'heartbeat-unreachable',
    `${sender.name} does not reach ${receiver.name} on heartbeat link ${link}.`,
    {
      ...about,
      cause: `Neither UDP port ${port} nor a ping gets from ${source} to ${target}.`,
      remedy: 'Check cables, VLAN and addresses of this network.',
    },
  );
}

async function listen(
  probe: { spec: DeploymentSpec; nodes: readonly Node[]; ports: readonly number[]; token: string },
  own: number,
  signal: AbortSignal,
): Promise<Heard> {
  const { spec, nodes, ports, token } = probe;
  const node = nodes[own];
  if (node === undefined) throw new RangeError('There is no such host.');
  const args = ports.flatMap((port, link) => [
    ...['bind', addressOf(spec, node.name, link), String(port), String(link)],
    ...nodes.flatMap((peer, number) =>
      number === own
        ? []
        : ['peer', String(number), addressOf(spec, peer.name, link), String(port), String(link)],
    ),
  ]);
  const told = await runProbeScript(node, UDP_PROBE, [String(PROBE_S), token, String(own), ...args], signal);
  const heard: Heard = new Map(ports.map((_, link) => [link, new Set<number>()]));
  for (const line of told.split('\n')) {
    const [word, first, second] = line.split(' ');
    if (word === 'busy') heard.set(Number(first), null);
    if (word === 'heard') heard.get(Number(second))?.add(Number(first));
  }
  return heard;
}
