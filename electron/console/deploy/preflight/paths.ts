import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { inParallel, type Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { runProbeScript } from './probeScript.ts';
import { TCP_PROBE } from './tcpProbe.ts';

/** As long as the heartbeat probe, since hosts start it at different times. */
const PROBE_S = 20;

/** From one host to another, on one link. */
export interface Path {
  sender: Node;
  receiver: Node;
  link: number;
  source: string;
  target: string;
}

export const addressOf = (spec: DeploymentSpec, nodeName: string, link: number): string =>
  spec.hosts.find((host) => host.nodeName === nodeName)?.linkAddresses[link] ?? '';

export function pathsOf(spec: DeploymentSpec, nodes: readonly Node[]): Path[] {
  const length = Math.min(...spec.hosts.map((host) => host.linkAddresses.length));
  const between = (sender: Node, receiver: Node): Path[] =>
    Array.from({ length }, (_, link) => ({
      ...{ sender, receiver, link },
      source: addressOf(spec, sender.name, link),
      target: addressOf(spec, receiver.name, link),
    }));
  return nodes.flatMap((sender) =>
    nodes.flatMap((receiver) => (sender === receiver ? [] : between(sender, receiver))),
  );
}

export async function answersPing(
  { sender, source, target }: Pick<Path, 'sender' | 'source' | 'target'>,
  signal: AbortSignal,
): Promise<boolean> {
  const ping = ['ping', '-c', '2', '-i', '0.3', '-W', '1', '-I', source, target];
  return (await probeOf(sender.remote, signal).exec(...ping)).code === 0;
}

/**
 * Makes real connections to a TCP port between all hosts on all links, and returns the paths that failed. `hasOther`:
 * another link between these two works.
 */
export async function failingPaths(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  port: number,
  signal: AbortSignal,
): Promise<(Path & { hasOther: boolean })[]> {
  const all = pathsOf(spec, nodes);
  const failing = await inParallel(
    signal,
    nodes.map((node) => async (either) => {
      const paths = all.filter(({ sender }) => sender === node);
      const numberOf = ({ receiver }: Path): string => String(nodes.indexOf(receiver));
      const args = [
        ...[...new Set(paths.map(({ source }) => source))].flatMap((source) => ['bind', source]),
        ...paths.flatMap((path) => ['peer', numberOf(path), String(path.link), path.target, path.source]),
      ];
      const told = await runProbeScript(node, TCP_PROBE, [String(PROBE_S), String(port), ...args], either);
      return paths
        .filter((path) => !told.includes(`reached ${numberOf(path)} ${path.link}\n`))
        .map((path) => ({ ...path, hasOther: told.includes(`reached ${numberOf(path)} `) }));
    }),
  );
  return failing.flat();
}
