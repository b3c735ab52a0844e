import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { existingCluster } from '../facts/existingCluster.ts';
import { probeOf } from '../facts/probe.ts';
import type { Design } from '../plan/design.ts';
import { fileStep, type Step } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { formatRecord, type Intent, recordPath } from '../record.ts';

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
  const write = (node: Node, words: string, path: string, text: string): Step =>
    fileStep(node, 'files', words, { path, mode: '0600', bytes: Buffer.from(text), shown: null });
  const steps = nodes.flatMap((node, index) => {
    const { hostConfig, record = anyRecord } = found[index] ?? {};
    if (hostConfig === undefined || record === undefined) throw damaged(node.name);
    const notice = `${JSON.stringify({ ...hostConfig, unfinishedChange: intent.title }, null, 2)}\n`;
    return [
      ...(hostConfig.unfinishedChange === intent.title
        ? []
        : [write(node, 'Announce the change', hostPaths.hostConfig, notice)]),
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

/** Writes the files that mention the change once more, without it. */
export async function clearIntent(plan: Design, context: DeployContext): Promise<void> {
  const paths: string[] = [recordPath, hostPaths.hostConfig, hostPaths.manifest];
  const steps = deploymentSteps({ ...plan, intent: undefined }, context.signal).filter(
    ({ stage, action }) => stage === 'files' && action.kind === 'file' && paths.includes(action.path),
  );
  await execute(inPart('end', steps), context);
}
