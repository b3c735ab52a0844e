import { randomBytes } from 'node:crypto';
import type { SerialCable } from '../../../../src/contract/cluster/heartbeats.ts';
import type { SerialPort } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { portSettings, serialPorts } from '../../../../src/provision/serialPorts.ts';
import type { Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { bad, good } from './findings.ts';

/**
 * Sends a line twice a second, and prints what arrives meanwhile. Only children open the port: it would become the
 * controlling terminal of the shell. Afterwards the port has its old settings.
 */
const exchange = `
before=$(stty --file "$1" --save) && stty --file "$1" ${portSettings.join(' ')} || exit
timeout 5 sh -c 'while printf "\\n%s\\n" "$2"; do sleep 0.5; done >"$1"' sh "$1" "$2" &
timeout 5 cat "$1" | head -c 65536
wait
stty --file "$1" "$before"`;

export interface End {
  node: Node;
  port: string;
}

const portOf = async ({ node, port }: End, signal: AbortSignal): Promise<SerialPort | undefined> =>
  (await serialPorts((...argv) => probeOf(node.remote, signal).output(...argv), port))[0];

/** The pairs of these ports that hear each other. Leaves out, and sends nothing to, ports that are in use. */
export async function findCables(
  ends: readonly End[],
  signal: AbortSignal,
  onFailure?: (reason: string) => void,
): Promise<[End, End][]> {
  const tried = await Promise.all(
    ends.map(async (end) => {
      const found = await portOf(end, signal);
      return found === undefined || found.usedBy !== undefined || found.hasHeartbeat === true ? [] : [end];
    }),
  );
  const sent = await Promise.all(
    tried.flat().map(async (end) => {
      const line = `minime-cable-test-${randomBytes(8).toString('hex')}`;
      const { stdout, stderr } = await probeOf(end.node.remote, signal).exec(
        'sh',
        '-c',
        exchange,
        'sh',
        end.port,
        line,
      );
      if (stderr.trim() !== '') onFailure?.(`On ${end.node.name}: ${stderr.trim().slice(0, 300)}`);
      return { end, line, heard: stdout };
    }),
  );
  return sent.flatMap((one, index) =>
    sent
      .slice(index + 1)
      .filter(
        (other) =>
          other.end.node !== one.end.node && one.heard.includes(other.line) && other.heard.includes(one.line),
      )
      .map((other): [End, End] => [one.end, other.end]),
  );
}

/** Tries each cable in both directions. */
export async function checkCables(
  cables: readonly SerialCable[],
  nodes: readonly Node[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const checked = cables.map(async (cable): Promise<Finding[]> => {
    const ends = cable.flatMap(({ host, port }) =>
      nodes.filter(({ name }) => name === host).map((node) => ({ node, port })),
    );
    // Other checks report a host that cannot be reached.
    if (ends.length < 2) return [];
    const ports = await Promise.all(ends.map((end) => portOf(end, signal)));
    const unfit = ends.flatMap((end, index) => judgePort(end, ports[index]));
    if (unfit.length > 0) return unfit;
    const between = cable.map(({ host }) => host).join(' and ');
    if (ports.some((port) => port?.hasHeartbeat === true))
      return [good('serial-cable', `The serial cable between ${between} carries a heartbeat already.`)];
    const failures: string[] = [];
    if ((await findCables(ends, signal, (reason) => failures.push(reason))).length > 0)
      return [good('serial-cable', `The serial cable between ${between} works in both directions.`)];
    return [
      bad('serial-cable-silent', `The serial cable between ${between} does not work.`, {
        cause:
          failures[0] ??
          `${cable.map(({ host, port }) => `${port} of ${host}`).join(' and ')} do not hear each other.`,
        remedy: 'Connect them with a null-modem cable, or take the cable out of the choices.',
      }),
    ];
  });
  return (await Promise.all(checked)).flat();
}

function judgePort({ node: { name: host }, port }: End, found: SerialPort | undefined): Finding[] {
  if (found !== undefined && found.usedBy === undefined) return [];
  return [
    bad('serial-port-unfit', `${port} of ${host} cannot carry a heartbeat.`, {
      host,
      subject: port,
      cause: found === undefined ? 'There is no such serial port.' : `It is ${found.usedBy}.`,
      remedy: 'Choose another port, or take the cable out of the choices.',
    }),
  ];
}
