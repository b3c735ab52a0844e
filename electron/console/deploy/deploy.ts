import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import { element } from '../../../src/util/xml.ts';
import { groupId } from './cib/cib.ts';
import { hasElement } from './cib/compare.ts';
import type { DeployContext, Node } from './context.ts';
import type { ExecutionResult } from './execute/execute.ts';
import { executePlan } from './execute/executePlan.ts';
import { stopEngine } from './execute/stopEngine.ts';
import { existingCluster } from './facts/existingCluster.ts';
import { foreignCluster } from './facts/foreignCluster.ts';
import { probeOf } from './facts/probe.ts';
import { type Design, ownCluster, withNewSecrets } from './plan/design.ts';
import { engineUnits } from './plan/files.ts';
import type { Inspection } from './plan/inspection.ts';
import { planOf, prepare } from './plan/plan.ts';
import { proveOpenedPorts } from './preflight/network.ts';
import { preflight } from './preflight/preflight.ts';
import { verify } from './verify/verify.ts';

export interface DeployResult {
  clusterId: string;
  /** Milliseconds for each part of the work, in order. */
  durations: Record<string, number>;
  steps: Pick<ExecutionResult, 'done' | 'unchanged'>;
}

/**
 * Preflight, deployment and verification. Rejects with `conflict` if the plan has changed since `planId`,
 * otherwise with the first error. After a failure, the engine runs only on hosts that were working members
 * before.
 */
export async function deploy(
  spec: DeploymentSpec,
  context: DeployContext,
  options: { planId?: string | undefined } = {},
): Promise<DeployResult> {
  const { signal } = context;
  const durations: Record<string, number> = {};
  const timed = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const started = Date.now();
    try {
      return await work();
    } finally {
      durations[name] = Date.now() - started;
    }
  };

  refuseObstacles(await timed('preflight', () => preflight(spec, context)));
  const prepared = await timed('plan', async () => {
    const result = await prepare(spec, context);
    if (options.planId !== undefined && (await planOf(result, signal)).id !== options.planId) throw changed();
    return result;
  });
  const execution = await carryOut(withNewSecrets(prepared), context);
  const result = await verifyResult(prepared, execution, context);
  return { ...result, durations: { ...durations, ...result.durations } };
}

/** Throws `conflict` if preflight found an error. */
export function refuseObstacles(findings: readonly Finding[]): void {
  const obstacle = findings.find((finding) => finding.severity === 'error');
  if (obstacle !== undefined) throw refused(obstacle.title, obstacle.host);
}

/** Verifies the result of a deployment. Throws `tool-failed` if the verification finds an error. */
export async function verifyResult(
  plan: Design,
  execution: ExecutionResult,
  context: DeployContext,
): Promise<DeployResult> {
  const members = plan.spec.hosts.map(({ nodeName, hostId }) => ({ nodeName, hostId }));
  const started = Date.now();
  const findings = await verify({ clusterId: plan.clusterId, members }, context);
  const doubt = findings.find((finding) => finding.severity === 'error');
  if (doubt !== undefined) throw notVerified(doubt);
  const { done, unchanged, durations } = execution;
  return {
    clusterId: plan.clusterId,
    durations: { ...durations, verify: Date.now() - started },
    steps: { done, unchanged },
  };
}

/**
 * Executes a plan. If that fails, the engine is stopped on all hosts that were not working members before.
 */
export async function carryOut(plan: Design, context: DeployContext): Promise<ExecutionResult> {
  try {
    return await executePlan(plan, context, undefined, () => proveOpenedPorts(plan, context));
  } catch (error) {
    // A host that was a working member keeps running the engine, since it protects VMs.
    const incomplete = plan.hosts.filter((host) => !isWorkingMember(host)).map((host) => host.node);
    const foreign = await Promise.all(incomplete.map((node) => isElsewhere(node, plan)));
    const ours = incomplete.filter((_, index) => foreign[index] !== true);
    await stopEngine(ours, engineUnits(plan), context.reporter);
    throw error;
  }
}

/** True if the host has joined another cluster in the meantime. That cluster's engine is not ours to stop. */
async function isElsewhere({ remote }: Node, plan: Design): Promise<boolean> {
  try {
    return foreignCluster(await existingCluster(probeOf(remote)), ownCluster(plan)) !== null;
  } catch {
    return false; // If the host does not answer, stopping its engine fails too, and that is reported.
  }
}

/** While Pacemaker is starting, it does not answer: its file shows whether the host has had its resources. */
export function isWorkingMember({ cib, existing, node }: Inspection): boolean {
  return cib === null
    ? existing.pacemakerRunning && existing.configuredResources
    : hasElement(cib, element('group', { id: groupId(node.name) }));
}

function refused(title: string, host: string | undefined): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    host,
    message: 'Nothing was deployed, because the check found an error.',
    cause: title,
    remedy: 'Fix what is listed as an error, then deploy again.',
  });
}

function changed(): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    message: 'Nothing was deployed, because the hosts have changed since the review.',
    remedy: 'Look at the new review, then deploy again.',
  });
}

function notVerified({ title, host, cause }: Finding): MinimeError {
  return new MinimeError({
    kind: 'tool-failed',
    host,
    message: 'The cluster is deployed and running, but the verification found an error.',
    cause: title,
    remedy: 'Fix what is listed as an error, then verify again.',
    details: cause,
  });
}
