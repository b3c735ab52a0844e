import { MinimeError } from '../../../src/contract/errors.ts';
import type { Node, OperationReporter } from './context.ts';
import type { Distribution } from './distributions/distribution.ts';
import { distribution } from './distributions/families.ts';
import { execute } from './execute/execute.ts';
import { describeDistribution } from './facts/osRelease.ts';
import { probeOf } from './facts/probe.ts';
import { requireAgentName } from './fence-agents/metadata.ts';
import { needsOfAgent, type PackageNeed, planPackages } from './plan/packages/packagePlan.ts';
import { packageSteps } from './plan/packages/packages.ts';

interface Context {
  reporter: OperationReporter;
  signal: AbortSignal;
}

/**
 * Installs a fence agent and the programs it calls, before the deployment: an agent must be installed to
 * report its parameters and to be tested.
 */
export async function installFenceAgent(
  nodes: readonly Node[],
  agent: string,
  context: Context,
): Promise<void> {
  requireAgentName(agent);
  await install(
    nodes,
    (family) => needsOfAgent(agent, family),
    context,
    'Choose another agent, or install the package that contains it by hand.',
  );
}

/** What reads the files inside restore points. Each family has it under one of these names. */
export const installLibguestfs = (node: Node, context: Context): Promise<void> =>
  install(
    [node],
    () => [
      {
        what: 'guestfish',
        choices: ['libguestfs-tools', 'guestfs-tools', 'libguestfs'],
        acceptsInstalled: false,
      },
    ],
    context,
    'Install the package that contains it by hand.',
  );

async function install(
  nodes: readonly Node[],
  needsOf: (family: Distribution) => PackageNeed[],
  context: Context,
  remedy: string,
): Promise<void> {
  const { signal } = context;
  const steps = await Promise.all(
    nodes.map(async (node) => {
      const probe = probeOf(node.remote, signal);
      const release = describeDistribution((await probe.text('/etc/os-release')) ?? '');
      const family = distribution(release.family, node.name, release.prettyName);
      const packages = await planPackages(probe, node, family, needsOf(family), signal);
      const [lacking] = packages.unavailable;
      if (lacking === undefined) return packageSteps({ node, distribution: family, packages });
      throw new MinimeError({
        kind: 'not-found',
        host: node.name,
        message: `${node.name} has no source for ${lacking}.`,
        cause: 'None of its package repositories offers it.',
        remedy,
      });
    }),
  );
  await execute(steps.flat(), context);
}
