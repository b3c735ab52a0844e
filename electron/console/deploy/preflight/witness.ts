import { longestWitnessDelayMs } from '../../../../src/contract/cluster/fencingTime.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { DeployContext, Node } from '../context.ts';
import { ask } from '../facts/ask.ts';
import { probeOf } from '../facts/probe.ts';
import type { WitnessMachine } from '../plan/inspection.ts';
import { inspectWitness } from '../plan/witness.ts';
import { bad, doubtful, good } from './findings.ts';
import { checkPackages } from './host.ts';

const PACKAGE = 'corosync-qnetd';
const samples = 10;
/** At its worst, the way to the witness may take this many times as long as measured. */
const busyFactor = 10;

/** Checks that the witness can vote in time: its packages, its version, and the delay from each host. */
export async function checkWitness(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  context: Pick<DeployContext, 'hosts' | 'signal'>,
): Promise<Finding[]> {
  if (spec.witness === undefined) return [];
  const { address } = spec.witness;
  const machine = await inspectWitness(spec, context);
  const delays = await Promise.all(
    nodes.map(async ({ name, remote }) => {
      const argv = ['ping', '-q', '-c', String(samples), '-i', '0.2', address];
      return judgeDelay(name, address, (await probeOf(remote, context.signal).exec(...argv)).stdout);
    }),
  );
  if (machine === undefined) return delays;
  const version = await versionOf(machine, context.signal);
  return [...checkPackages(machine), ...judgeVersion(address, version), ...delays];
}

/** The version that is installed, or else the one that would be. Undefined if the machine has no source. */
async function versionOf(
  { node, distribution }: WitnessMachine,
  signal: AbortSignal,
): Promise<string | undefined> {
  const probe = probeOf(node.remote, signal);
  const installed = /version '([^']+)'/.exec((await probe.exec('sh', '-c', `${PACKAGE} -v`)).stdout)?.[1];
  return installed ?? (await ask(probe, distribution.offered([PACKAGE]))).get(PACKAGE);
}

/** Before 3.0.1, qnetd looks for dead clients only every 10 s, which is longer than a host waits. Pure. */
export function judgeVersion(address: string, version: string | undefined): Finding[] {
  if (version === undefined) return [];
  const about = { host: address, subject: address };
  // A package may have an epoch before its version.
  if (!/^(\d+:)?([12]\.|3\.0\.0(?!\d))/.test(version))
    return [good('witness-version', `The witness ${address} gets or has ${PACKAGE} ${version}.`, about)];
  return [
    bad('witness-version', `${PACKAGE} ${version} on the witness ${address} is too old.`, {
      ...about,
      cause: 'It votes so late that the surviving host would reset itself when its partner fails.',
      remedy: 'Install version 3.0.1 or later there, or choose another witness.',
    }),
  ];
}

/** Judges the summary that `ping` prints. Pure. */
export function judgeDelay(host: string, address: string, summary: string): Finding {
  const about = { host, subject: address };
  const limit = `The limit is ${longestWitnessDelayMs} ms there and back.`;
  // rtt min/avg/max/mdev = 0.025/0.040/0.067/0.010 ms
  const [, usual, slowest] = / = [\d.]+\/([\d.]+)\/([\d.]+)\//.exec(summary) ?? [];
  if (usual === undefined)
    return doubtful('witness-delay', `The delay from ${host} to the witness ${address} was not measured.`, {
      ...about,
      cause: `${host} has no ping, or the witness does not answer one. ${limit}`,
      remedy: 'Unless a firewall drops pings, check the address of the witness and the way to it.',
    });
  const [usualMs, slowestMs] = [Math.ceil(Number(usual)), Math.ceil(Number(slowest))];
  const remedy = 'Choose a witness that is nearer, or a better way to it.';
  const risk = 'If its vote comes late, the host that survives a failure loses quorum too.';
  if (usualMs > longestWitnessDelayMs)
    return bad('witness-delay', `The witness ${address} takes ${usualMs} ms to answer ${host}.`, {
      ...about,
      cause: `${limit} ${risk}`,
      remedy,
    });
  const lost = samples - Number(/(\d+) received/.exec(summary)?.[1] ?? samples);
  if (lost > 0)
    return doubtful('witness-delay', `${lost} of ${samples} pings from ${host} to the witness were lost.`, {
      ...about,
      cause: risk,
      remedy,
    });
  const answers = `The witness ${address} answers ${host} within ${slowestMs} ms.`;
  if (busyFactor * slowestMs <= longestWitnessDelayMs)
    return good('witness-delay', `${answers} ${limit}`, about);
  return doubtful('witness-delay', answers, {
    ...about,
    cause: `${limit} A busy network could exceed it. ${risk}`,
    remedy,
  });
}
