import { createHash } from 'node:crypto';
import type {
  DeploymentPlan,
  DeploymentSpec,
  PlanStep,
} from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { compareVersions } from '../../../../src/contract/version.ts';
import { type DeployContext, nodesOf } from '../context.ts';
import type { ExistingCluster } from '../facts/existingCluster.ts';
import { refuseForeign } from '../facts/foreignCluster.ts';
import { probeOf } from '../facts/probe.ts';
import { type Intent, unfinished } from '../record.ts';
import { review } from './assess.ts';
import { type Design, design, ownCluster } from './design.ts';
import { inspect } from './inspection.ts';
import { secretParametersOf } from './secretParameters.ts';
import { inOrder } from './step.ts';
import { deploymentSteps } from './steps.ts';
import { warningsFor } from './warnings.ts';
import { inspectWitness } from './witness.ts';

/** What a deployment would do now. Marks what is already done. Read-only. */
export async function plan(
  spec: DeploymentSpec,
  context: Omit<DeployContext, 'reporter'>,
): Promise<DeploymentPlan> {
  return await planOf(await prepare(spec, context), context.signal);
}

/**
 * Inspects all hosts and designs the deployment. Throws `unreachable` if a host is not connected, and
 * `conflict` if one is in another cluster or has a newer release. Every operation gets its plan here, so none can overwrite a
 * cluster, or a change that has stopped its engine. Only that change itself passes its `intent`.
 */
export async function prepare(
  spec: DeploymentSpec,
  context: Omit<DeployContext, 'reporter'>,
  intent?: Intent,
): Promise<Design> {
  const { signal, resources } = context;
  const nodes = nodesOf(spec.hosts, context);
  const hosts = await Promise.all(nodes.map((node) => inspect(node, spec, signal)));
  for (const { node, existing } of hosts) refuseDowngrade(node.name, existing, resources.version);
  const designed = await design(spec, hosts, resources, secretParametersOf(spec), signal);
  for (const { node, existing } of hosts) refuseForeign(node.name, existing, ownCluster(designed));
  const begun = hosts.map(({ existing }) => existing.record?.change).find((one) => one?.pauses === true);
  if (begun !== undefined && intent === undefined)
    throw new MinimeError({ kind: 'conflict', ...unfinished(begun) });
  return { ...designed, intent, witness: await inspectWitness(spec, context) };
}

export function refuseDowngrade(
  host: string,
  { manifest }: Pick<ExistingCluster, 'manifest'>,
  version: string,
): void {
  if (manifest === undefined || compareVersions(manifest.vmclVersion, version) <= 0) return;
  throw new MinimeError({
    kind: 'conflict',
    host,
    message: `The host program on ${host} is newer than this console.`,
    cause: `It is version ${manifest.vmclVersion}, and would be replaced with ${version}.`,
    remedy: 'Use a newer Minime console.',
  });
}

export async function planOf(prepared: Design, signal: AbortSignal): Promise<DeploymentPlan> {
  const steps = inOrder(deploymentSteps(prepared, signal));
  const reviewed = await Promise.all(
    steps.map((step) => {
      const { remote } = step.node;
      return review(step, probeOf(remote, signal), (path) => remote.readFile(path, { signal }));
    }),
  );
  const spec = withoutSecrets(prepared.spec, prepared.secretParameters);
  return { id: planId(prepared.spec, reviewed), spec, steps: reviewed, warnings: warningsFor(prepared) };
}

function planId(spec: DeploymentSpec, steps: readonly PlanStep[]): string {
  return createHash('sha256')
    .update(JSON.stringify([spec, steps]))
    .digest('hex');
}

/** For the renderer: blanks the values of secret agent parameters. */
export function withoutSecrets(spec: DeploymentSpec, secretParameters: ReadonlySet<string>): DeploymentSpec {
  if (spec.fencing.method !== 'agent') return spec;
  const blank = (values: Record<string, string>) =>
    Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, secretParameters.has(name) ? '' : value]),
    );
  const { shared, perHost } = spec.fencing;
  return {
    ...spec,
    fencing: {
      ...spec.fencing,
      shared: blank(shared),
      perHost: Object.fromEntries(Object.entries(perHost).map(([node, values]) => [node, blank(values)])),
    },
  };
}
