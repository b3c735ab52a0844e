import type { HostFacts } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { DeployContext, Node } from '../context.ts';
import { distribution } from '../distributions/families.ts';
import { probeOf } from '../facts/probe.ts';
import { planPackages } from '../plan/packages/packagePlan.ts';
import { packageSteps } from '../plan/packages/packages.ts';
import type { Step } from '../plan/step.ts';

const needed = ['node', 'disk-images', 'xfs-tools', 'perl', 'ping'] as const;

/** What a single host lacks. Changes nothing, and rejects if that cannot be had. `added`: packages, for the manifest. */
export async function alonePackages(
  node: Node,
  release: HostFacts['distribution'],
  { signal }: DeployContext,
): Promise<{ added: string[]; steps: Step[] }> {
  const family = distribution(release.family, node.name, release.prettyName);
  const needs = needed.map((what) => ({ what, choices: family.packages[what], acceptsInstalled: true }));
  const packages = await planPackages(probeOf(node.remote, signal), node, family, needs, signal);
  if (packages.unavailable.length > 0) throw noPackages(node.name, packages.unavailable);
  return { added: packages.added, steps: packageSteps({ node, distribution: family, packages }) };
}

const noPackages = (host: string, names: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    host,
    message: `The package sources of ${host} lack what Minime needs, so nothing was installed.`,
    cause: `No package provides: ${names.join(', ')}.`,
    remedy: 'Check its package sources and its network, then try again.',
  });
