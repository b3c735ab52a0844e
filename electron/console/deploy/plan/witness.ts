import { type DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { type DeployContext, type Node, unreachable } from '../context.ts';
import { distribution } from '../distributions/families.ts';
import { testPath } from '../facts/answers.ts';
import { describeDistribution } from '../facts/osRelease.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { firewallsOf } from '../firewall/firewall.ts';
import { openingSteps, WITNESS_PORT } from './firewall.ts';
import { type Inspection, type WitnessMachine } from './inspection.ts';
import { plainNeed, planPackages } from './packages/packagePlan.ts';
import { packageSteps } from './packages/packages.ts';
import { allAre, commandStep, type Step } from './step.ts';

export const QNETD = '/etc/corosync/qnetd/nssdb';
export const QDEVICE_KEYS = '/etc/corosync/qdevice/net/nssdb';

/** Undefined without a witness, and for work on a cluster that has it already. */
export async function inspectWitness(
  { witness, hosts: members }: DeploymentSpec,
  { hosts, signal }: Pick<DeployContext, 'hosts' | 'signal'>,
): Promise<WitnessMachine | undefined> {
  if (witness === undefined || witness.hostId === '') return undefined;
  const remote = hosts.get(witness.hostId);
  if (remote === undefined) throw unreachable(witness.address);
  const [node, probe] = [{ name: witness.address, hostId: witness.hostId, remote }, probeOf(remote, signal)];
  const release = describeDistribution((await probe.text('/etc/os-release')) ?? '');
  const family = distribution(release.family, node.name, release.prettyName);
  const firewalls = await firewallsOf(probe);
  const routes = [];
  for (const { hostId } of firewalls.some(({ isActive }) => isActive) ? members : []) {
    const from = hosts.get(hostId);
    if (from !== undefined) routes.push(...(await routesTo(probeOf(from, signal), witness.address)));
  }
  return {
    node,
    distribution: family,
    firewalls,
    routes,
    packages: await planPackages(probe, node, family, [plainNeed('corosync-qnetd')], signal),
  };
}

async function routesTo(probe: Probe, name: string): Promise<WitnessMachine['routes']> {
  const routes = [];
  for (const target of new Set(
    (await probe.exec('getent', 'ahosts', name)).stdout.match(/^[\da-f.:]+(?=\s)/gm),
  )) {
    const source = / src ([\da-f.:]+)/.exec((await probe.exec('ip', 'route', 'get', target)).stdout)?.[1];
    if (source !== undefined) routes.push({ source, target });
  }
  return routes;
}

export function witnessSteps(machine: WitnessMachine | undefined): Step[] {
  if (machine === undefined) return [];
  const units = ['corosync-qnetd.service'];
  return [
    ...packageSteps(machine),
    ...machine.firewalls.flatMap((firewall) =>
      openingSteps(
        machine.node,
        firewall,
        machine.routes.flatMap(({ source, target }) =>
          firewall.rulesFor({ protocol: 'tcp', first: WITNESS_PORT, last: WITNESS_PORT, source }, target),
        ),
      ),
    ),
    commandStep(machine.node, 'keys', 'authority', 'Make the certificate of the witness', {
      argv: ['corosync-qnetd-certutil', '-i'],
      done: (probe) => testPath(probe, '-e', `${QNETD}/qnetd-cacert.crt`),
    }),
    commandStep(machine.node, 'keys', 'qnetd', 'Start the witness, also at every boot', {
      argv: ['systemctl', 'enable', '--now', ...units],
      done: async (probe) =>
        (await allAre(probe, 'is-active', units, 'active')) &&
        (await allAre(probe, 'is-enabled', units, 'enabled')),
    }),
  ];
}

/** A script that finds its standard input in the file `$given`. */
export const withInput = (script: string, ...args: string[]): string[] => [
  'sh',
  '-ec',
  `given=$(mktemp); trap 'rm -f "$given"' EXIT; cat >"$given"; ${script}`,
  'sh',
  ...args,
];

/** Each host has a key of its own, which never leaves it. The witness signs it. */
export function voterSteps(
  { witness, clusterName }: DeploymentSpec,
  machine: WitnessMachine | undefined,
  node: Node,
): Step[] {
  if (witness === undefined || machine === undefined) return [];
  const { remote } = machine.node;
  const authority = async (): Promise<Buffer> =>
    (await remote.readFile(`${QNETD}/qnetd-cacert.crt`)) ?? Buffer.alloc(0);
  const isSigned = async (probe: Probe): Promise<boolean> =>
    (await testPath(probe, '-e', `${QDEVICE_KEYS}/qdevice-net-node.p12`)) &&
    (await probe.text(`${QDEVICE_KEYS}/witness.crt`)) === (await authority()).toString();
  const sign = async (signal: AbortSignal): Promise<Buffer> => {
    const stdin = (await node.remote.readFile(`${QDEVICE_KEYS}/qdevice-net-node.crq`, { signal })) ?? '';
    const script = `exec 9<${QNETD}; flock 9; corosync-qnetd-certutil -s -c "$given" -n "$1" >&2; base64 "${QNETD}/cluster-$1.crt"`;
    return Buffer.from(
      (await remote.run(withInput(script, clusterName), { asRoot: true, stdin, signal })).stdout,
      'base64',
    );
  };
  const tool = 'corosync-qdevice-net-certutil';
  return [
    commandStep(node, 'files', 'witness-key', 'Make a key for the witness', {
      argv: withInput(
        `rm -rf ${QDEVICE_KEYS}; ${tool} -i -c "$given"; cp "$given" ${QDEVICE_KEYS}/witness.crt; ${tool} -r -n "$1"`,
        clusterName,
      ),
      input: authority,
      done: isSigned,
      verify: false,
    }),
    commandStep(node, 'files', 'witness-certificate', 'Have the witness sign that key', {
      argv: withInput(`${tool} -M -c "$given"`),
      input: sign,
      done: isSigned,
    }),
    commandStep(node, 'membership', 'witness', 'Connect to the witness', {
      argv: ['systemctl', 'restart', 'corosync-qdevice.service'],
      done: async (probe) =>
        /^State:\s+Connected/m.test((await probe.exec('corosync-qdevice-tool', '-s')).stdout),
      wait: {
        timeoutMs: 60_000,
        pending: async () =>
          `${node.name} gets no vote from ${witness.address}. Open TCP port ${WITNESS_PORT} there, and check that no other cluster of that witness is called ${clusterName}.`,
      },
    }),
  ];
}

/**
 * The client of the witness reads its algorithm only at its start. The witness refuses a host whose algorithm differs
 * from its partner's, so both must start theirs anew. Two hosts that see each other have quorum without its vote.
 */
export function algorithmSteps({ witness }: DeploymentSpec, { node, existing }: Inspection): Step[] {
  if (witness === undefined || !existing.corosyncRunning) return [];
  const script =
    'corosync-cmapctl -s quorum.device.net.algorithm str lms; systemctl restart corosync-qdevice.service';
  return [
    commandStep(node, 'engine', 'witness-algorithm', 'Keep the vote of a witness that falls silent', {
      argv: ['sh', '-ec', script],
      guard: async (probe) => {
        if (/^Nodes:\s+2$/m.test((await probe.exec('corosync-quorumtool', '-s')).stdout)) return;
        throw new MinimeError({
          kind: 'conflict',
          host: node.name,
          message: `${node.name} does not see the other host as a member.`,
          cause: 'It has to do without the vote of the witness for a moment, and would lose quorum.',
          remedy: 'Bring the other host and its heartbeat links up, and deploy again.',
        });
      },
      done: async (probe) =>
        !/^Algorithm:\s+Fifty/m.test((await probe.exec('corosync-qdevice-tool', '-s')).stdout),
    }),
  ];
}
