import { z } from 'zod';
import type { Finding } from '../../../../src/contract/finding.ts';
import { peerAnswerSchema } from '../../../../src/contract/host-api/dispatchProtocol.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { RemoteHost } from '../../ssh/remoteHost.ts';
import { type ClusterRef, type ProofContext, pause } from '../context.ts';
import { parseJson, probeOf } from '../facts/probe.ts';
import { bad, good } from '../preflight/findings.ts';

/** Busy hosts may answer too late at first, and after a deployment all of them are busy. */
const SETTLE_MS = 30_000;
const LOOK_EVERY_MS = 1000;

/**
 * Makes one host query every other host, as a failover would. Another check reports hosts that are not
 * connected.
 */
export async function checkDispatch(
  { nodeName: host, hostId }: ClusterRef['members'][number],
  names: readonly string[],
  context: ProofContext,
): Promise<Finding[]> {
  const remote = context.hosts.get(hostId);
  if (remote === undefined) return [];
  const deadline = Date.now() + SETTLE_MS;
  for (;;) {
    const findings = await ask(remote, host, names, context.signal);
    if (Date.now() >= deadline || findings.every((finding) => finding.severity === 'ok')) return findings;
    await pause(LOOK_EVERY_MS, context.signal);
  }
}

async function ask(
  remote: RemoteHost,
  host: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<Finding[]> {
  const command = [hostPaths.command, 'peers', '--json'];
  // The exit code is ignored: the answers contain the same information.
  const answer = await probeOf(remote, signal).exec(...command);
  const answers = parseJson(z.array(peerAnswerSchema), answer.stdout, remote.label, command.join(' '));
  return names
    .filter((name) => name !== host)
    .map((name) => {
      const found = answers.find((one) => one.host === name);
      if (found?.ok === true) return good('dispatch', `${host} can ask ${name}.`, { host, subject: name });
      return bad('dispatch', `${host} cannot ask ${name}: a failover could start no VM there.`, {
        host,
        subject: name,
        cause: found?.error?.cause ?? found?.error?.message ?? `${host} does not know how.`,
        remedy: found?.error?.remedy ?? 'Deploy again.',
      });
    });
}
