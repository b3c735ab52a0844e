import { MinimeError } from '../../../../src/contract/errors.ts';
import type { HostConfig } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { existingCluster } from '../facts/existingCluster.ts';
import { probeOf } from '../facts/probe.ts';
import type { Design } from '../plan/design.ts';
import { fileStep, type Step } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { formatRecord, type Intent, recordPath } from '../record.ts';
import type { Installed } from '../removal/installed.ts';

/** The same steps for another part of an operation, in which they may have run before. */
export const inPart = (part: string, steps: readonly Step[]): Step[] =>
  steps.map((step) => ({ ...step, id: `${part}/${step.id}` }));

/**
 * Records the intent on these hosts, and resolves with it as it is recorded. The title comes first: the hosts
 * report it, so no intent is ever there without the button that finishes it.
 */
export async function recordIntent(
  nodes: readonly Node[],
  unnumbered: Intent,
  title: string,
  context: DeployContext,
): Promise<Intent> {
  const intent = { ...unnumbered, number: unnumbered.number + 1 };
  const found = await Promise.all(
    nodes.map(({ remote }) => existingCluster(probeOf(remote, context.signal))),
  );
  const anyRecord = found.find(({ record }) => record !== undefined)?.record;
  const steps = nodes.flatMap((node, index) => {
    const { hostConfig, record = anyRecord } = found[index] ?? {};
    if (hostConfig === undefined || record === undefined) throw damaged(node.name);
    return [
      ...(hostConfig.unfinishedChange === intent.title ? [] : [titleStep(node, hostConfig, intent.title)]),
      write(node, title, recordPath, formatRecord({ ...record, change: intent })),
    ];
  });
  await execute(inPart(`intent-${intent.number}`, steps), context);
  return intent;
}

const damaged = (host: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    host,
    message: `The files in ${hostPaths.config} on ${host} are missing or damaged.`,
    remedy: `Deploy the cluster again as it is, which repairs them. Or replace ${host}.`,
  });

/** Writes the files that mention the change once more, without it. The title goes last. */
export async function clearIntent(plan: Design, context: DeployContext): Promise<void> {
  const all = deploymentSteps({ ...plan, intent: undefined }, context.signal);
  const steps = [hostPaths.manifest, recordPath, hostPaths.hostConfig].flatMap((path) =>
    all.filter(({ stage, action }) => stage === 'files' && action.kind === 'file' && action.path === path),
  );
  await execute(inPart('end', steps), context);
}

/** Ends the report of an unfinished change that was cut off before it began, or after its end. */
export async function dropTitles(hosts: readonly Installed[], context: DeployContext): Promise<void> {
  const steps = hosts.flatMap(({ node, existing: { hostConfig } }) =>
    hostConfig?.unfinishedChange === undefined ? [] : titleStep(node, hostConfig, undefined),
  );
  await execute(steps, context);
}

const write = (node: Node, words: string, path: string, text: string): Step =>
  fileStep(node, 'files', words, { path, mode: '0600', bytes: Buffer.from(text), shown: null });

const titleStep = (node: Node, config: HostConfig, unfinishedChange: string | undefined): Step =>
  write(
    node,
    `${unfinishedChange === undefined ? 'Stop reporting' : 'Report'} the change`,
    hostPaths.hostConfig,
    `${JSON.stringify({ ...config, unfinishedChange }, null, 2)}\n`,
  );
