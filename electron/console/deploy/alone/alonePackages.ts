import type { HostFacts } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { DeployContext, Node } from '../context.ts';
import { families } from '../distributions/families.ts';
import { hostNodes } from '../facts/hostNodes.ts';
import { describeDistribution } from '../facts/osRelease.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { basics, isProven, proofs } from '../facts/proofs.ts';
import { nodeFindings } from '../plan/packages/nodeFindings.ts';
import { type NodePlan, withoutPackages } from '../plan/packages/nodePlan.ts';
import { nodeSteps } from '../plan/packages/nodeSteps.ts';
import { needsFor, planPackages } from '../plan/packages/packagePlan.ts';
import { packageSteps } from '../plan/packages/packages.ts';
import type { Step } from '../plan/step.ts';

const needed = ['disk-images', 'xfs-tools', 'perl', 'ping'] as const;

type Context = Pick<DeployContext, 'signal' | 'resources'>;

/** What a single host lacks. Changes nothing, and rejects if that cannot be had. `added`: packages, for the manifest. */
export async function alonePackages(
  node: Node,
  release: HostFacts['distribution'],
  { signal, resources: { nodeArchives } }: Context,
): Promise<{ added: string[]; steps: Step[]; findings: Finding[] }> {
  const probe = probeOf(node.remote, signal);
  const judged = (plan: NodePlan | undefined): Finding[] =>
    withoutErrors(nodeFindings(node.name, plan, nodeArchives));
  if (release.family === 'unknown') {
    await mustHaveTools(probe, node.name, release.prettyName);
    const plan = withoutPackages(await hostNodes(probe));
    return { added: [], steps: nodeSteps(node, plan, null, nodeArchives), findings: judged(plan) };
  }
  const distribution = families[release.family];
  const needs = needed.flatMap((what) => needsFor(what, distribution));
  const packages = await planPackages(probe, node, distribution, ['node', ...needs], signal);
  if (packages.unavailable.length > 0) throw noPackages(node.name, packages.unavailable);
  const steps = packageSteps({ node, distribution, packages }, nodeArchives);
  return { added: packages.added, steps, findings: judged(packages.node) };
}

/** What the admin should know before a host becomes a single host. Read-only. */
export async function reviewAlone(node: Node, context: Context): Promise<Finding[]> {
  const release = await probeOf(node.remote, context.signal).text('/etc/os-release');
  return (await alonePackages(node, describeDistribution(release ?? ''), context)).findings;
}

function withoutErrors(findings: Finding[]): Finding[] {
  const error = findings.find(({ severity }) => severity === 'error');
  if (error === undefined) return findings;
  const { host, title, cause, remedy } = error;
  throw new MinimeError({ kind: 'unsupported', host, message: title, cause, remedy });
}

async function mustHaveTools(probe: Probe, host: string, prettyName: string): Promise<void> {
  const all = [...basics, ...needed.map((what) => proofs[what])];
  const found = await Promise.all(all.map((proof) => isProven(probe, proof)));
  const lacking = all.filter((_, at) => !found[at]).map(({ what }) => what);
  if (lacking.length === 0) return;
  throw new MinimeError({
    kind: 'unsupported',
    host,
    message: `${host} lacks ${lacking.join(', ')}, so nothing was installed.`,
    cause: `Minime does not know how to install packages on ${prettyName}.`,
    remedy: 'Install what is missing, then try again.',
  });
}

const noPackages = (host: string, names: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    host,
    message: `The package sources of ${host} lack what Minime needs, so nothing was installed.`,
    cause: `No package provides: ${names.join(', ')}.`,
    remedy: 'Check its package sources and its network, then try again.',
  });
