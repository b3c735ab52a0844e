import { MinimeError } from '../../../../src/contract/errors.ts';
import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { setUpAlone } from '../alone/setUpAlone.ts';
import type { ClusterRef, DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { hostConfigOf } from '../facts/existingCluster.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import type { Design } from '../plan/design.ts';
import { dispatchPaths, hasAllKeys, withMadeKeys } from '../plan/dispatch.ts';
import { configurationSteps } from '../plan/engine/configuration.ts';
import { prepare } from '../plan/plan.ts';
import { isRemovalOfFiles } from '../plan/retired.ts';
import { commandStep, type Step } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { judgeStatus } from '../verify/judge.ts';
import { withVmcl } from '../verify/vmclSession.ts';
import { membersOf, recordOf } from './members.ts';
import { reviewOf, type UpdateReview } from './updateReview.ts';

/**
 * What an update would change besides the program: which hosts may log in to each other from which addresses,
 * and fencing. Usually nothing. Read-only.
 */
export async function reviewUpdate(
  cluster: ClusterRef,
  context: Omit<DeployContext, 'reporter'>,
): Promise<UpdateReview> {
  if ((await aloneIn(membersOf(cluster, context), context)) !== undefined) return { id: '', steps: [] };
  return await reviewOf(await planUpdate(cluster, membersOf(cluster, context), context), context.signal);
}

async function aloneIn(
  [node, ...others]: readonly Node[],
  { signal }: Pick<DeployContext, 'signal'>,
): Promise<Node | undefined> {
  return node !== undefined &&
    others.length === 0 &&
    isAlone(await hostConfigOf(probeOf(node.remote, signal)))
    ? node
    : undefined;
}

async function planUpdate(
  cluster: ClusterRef,
  members: readonly Node[],
  context: Omit<DeployContext, 'reporter'>,
): Promise<Design> {
  const { spec } = await recordOf(cluster, members, context.signal);
  return await prepare(spec, context);
}

/**
 * Updates the host program of all members to this console's version, one host at a time. Includes everything
 * it needs to work with the other hosts: keys, agents, units, then the resources of the cluster. Finally,
 * files that this release no longer has are removed. Each
 * file is replaced atomically and the engine keeps running, so VMs stay protected throughout. Stops at the
 * first host that has errors afterwards; the remaining hosts keep their version. Throws `conflict` if a host
 * has a newer version, or if the update would make changes that were not reviewed.
 */
export async function updateHostProgram(
  cluster: ClusterRef,
  context: DeployContext,
  { reviewed }: { reviewed?: string | undefined } = {},
): Promise<void> {
  const { signal, resources } = context;
  const members = membersOf(cluster, context);
  const alone = await aloneIn(members, context);
  if (alone !== undefined) return await setUpAlone(alone, context);
  const plan = await planUpdate(cluster, members, context);
  const changes = await reviewOf(plan, signal);
  if (changes.steps.length > 0 && changes.id !== reviewed) throw notReviewed(changes);
  const programPaths = new Set<string>([
    ...resources.files.map((file) => file.path),
    ...dispatchPaths,
    hostPaths.hostConfig,
    hostPaths.manifest,
  ]);
  // The hosts can log in to each other only once all of them have keys.
  const whole = hasAllKeys(plan) ? plan : await makeKeys(plan, context);
  const steps = deploymentSteps(whole, signal);
  for (const node of members) {
    const mine = steps.filter((step) => step.node.name === node.name && concernsProgram(step, programPaths));
    await execute([...mine, healthStep(node, cluster, context)], context);
  }
  await execute(configurationSteps(whole), context);
  await execute(steps.filter(isRemovalOfFiles), context);
}

async function makeKeys(plan: Design, context: DeployContext): Promise<Design> {
  const listed = (step: Step) => step.action.kind === 'file' && step.action.path === hostPaths.manifest;
  const steps = deploymentSteps(plan, context.signal);
  await execute(
    steps.filter((step) => step.stage === 'keys' || (step.stage === 'packages' && listed(step))),
    context,
  );
  return await withMadeKeys(plan, context.signal);
}

function concernsProgram(step: Step, paths: ReadonlySet<string>): boolean {
  const { action, id } = step;
  if (isRemovalOfFiles(step)) return false;
  if (action.kind === 'file') return paths.has(action.path);
  const slugs = [
    ...['node-stream', 'node-download', 'node-install', 'node-own', 'node'].map((slug) => `packages/${slug}`),
    'files/folders',
    'files/tmpfiles',
    'files/daemon-reload',
    'storage/private-image',
    'program/units',
    'program/dispatch',
    'program/agent',
  ];
  const groups = ['program/retired-unit', 'keys/firewall', 'files/confinement', 'program/firewall'];
  return groups.some((group) => id.includes(`/${group}/`)) || slugs.some((slug) => id.endsWith(`/${slug}`));
}

/** A busy host needs many seconds to start the new program, which then reads everything again. */
const HEALTHY_MS = 30_000;

/** The new program must run and report no errors before the next host is updated. */
function healthStep(node: Node, cluster: ClusterRef, context: DeployContext): Step {
  const names = cluster.members.map((member) => member.nodeName);
  const problems = async (): Promise<string[]> =>
    await withVmcl(node, context.resources.version, context.signal, async (client) => {
      const status = await client.call('status', {}, { signal: context.signal, timeoutMs: 60_000 });
      return judgeStatus(node.name, status, { clusterId: cluster.clusterId, names })
        .filter((finding) => finding.severity === 'error')
        .map((finding) => finding.title);
    });
  return commandStep(node, 'program', 'health', `See that ${node.name} is well`, {
    argv: [hostPaths.command, 'version'],
    done: async (probe: Probe) =>
      (await runs(probe, context.resources.version)) && (await problems()).length === 0,
    wait: { timeoutMs: HEALTHY_MS, pending: async () => (await problems()).join('\n') },
  });
}

async function runs(probe: Probe, version: string): Promise<boolean> {
  const answer = await probe.exec(hostPaths.command, 'version');
  return answer.code === 0 && answer.stdout.includes(version);
}

function notReviewed({ steps }: UpdateReview): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    message:
      'Nothing was updated, because keys, addresses, ports or fencing would change in a way that was not reviewed.',
    cause: [...new Set(steps.map(({ host, title }) => `${host}: ${title}.`))].join(' '),
    remedy: 'Start the update again, and look at what it would change.',
  });
}
