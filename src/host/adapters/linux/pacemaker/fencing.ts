import { MinimeError } from '../../../../contract/errors.ts';
import { attribute, child, children, parseXml, text as textOf } from '../../../../util/xml.ts';
import type { EngineState, FenceOptions } from '../../../ports/clusterEngine.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { toolFailed } from '../runner/childRunner.ts';

/** Throws unless the engine runs on this host, knows `target`, and has lost it. */
export function requireOffline(target: string, state: EngineState): void {
  if (state.engine !== 'running') {
    throw new MinimeError({
      kind: 'unreachable',
      message: 'The cluster engine is not running on this host.',
      remedy: 'Start it, or ask another host of the cluster.',
    });
  }
  const member = state.members.find(({ name }) => name === target);
  if (member === undefined) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `There is no host ${target} in this cluster.`,
      remedy: `Its hosts are ${state.members.map(({ name }) => name).join(', ')}.`,
    });
  }
  if (!member.online) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${target} is up: it is a member of the cluster.`,
    cause: 'Its VMs would be started a second time.',
    remedy: 'To take it out of service, shut it down.',
  });
}

function fencingFailed(target: string, argv: readonly string[], result: RunResult): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    message: `${target} was not fenced.`,
    cause: reasonOf(result.stdout) ?? toolFailed(argv, result).info.message,
    remedy: 'Look at the fencing resources and their devices; until fencing works no failover will start.',
    details: `${result.stdout}\n${result.stderr}`.slice(0, 4000),
  });
}

/** The last error in the XML output of Pacemaker's tools. Undefined if there is none. */
function reasonOf(stdout: string): string | undefined {
  if (!stdout.trimStart().startsWith('<pacemaker-result')) return undefined;
  const status = child(parseXml(stdout, 'pacemaker-result'), 'status');
  const errors = children(child(status, 'errors'), 'error').map(textOf);
  return errors.at(-1) ?? (attribute(status, 'message') || undefined);
}

/** Longer than Pacemaker waits for any fencing (stonith-timeout and the delays of several devices). */
const fenceTimeoutMs = 300_000;
const progressEveryMs = 2000;

/** Resolves when the host has been fenced. */
export async function fenceHost(
  runner: Runner,
  target: string,
  { signal, onProgress }: FenceOptions,
): Promise<void> {
  const started = performance.now();
  const argv = ['stonith_admin', '--reboot', target, '--output-as=xml', '--timeout=240'];
  onProgress?.(`Asked Pacemaker to fence ${target}.`);
  const progress = setInterval(() => {
    const seconds = Math.round((performance.now() - started) / 1000);
    onProgress?.(`Waiting until ${target} is fenced (${seconds} s).`);
  }, progressEveryMs);
  try {
    const options = { timeoutMs: fenceTimeoutMs, ...(signal === undefined ? {} : { signal }) };
    const result = await runner.run(argv, options);
    if (result.code !== 0) throw fencingFailed(target, argv, result);
  } finally {
    clearInterval(progress);
  }
}
