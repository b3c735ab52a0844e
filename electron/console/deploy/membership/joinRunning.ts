import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { toErrorInfo } from '../../../../src/contract/errors.ts';
import type { DeployContext, Node } from '../context.ts';
import { carryOut, isWorkingMember } from '../deploy.ts';
import { executePlan } from '../execute/executePlan.ts';
import { type Design, withNewSecrets } from '../plan/design.ts';
import { withdrawalSteps } from '../plan/engine/configuration.ts';
import { prepare } from '../plan/plan.ts';
import { forgetNodeSteps } from './forgetNode.ts';
import { withoutHost } from './members.ts';
import { recordIntent } from './recordIntent.ts';
import { nodesIn, type Situation } from './situation.ts';

/**
 * Deploys to a new host while the engine keeps running on the members. After a failure, the members are
 * restored to their previous state. The new host keeps what was installed but does not run the engine.
 */
export async function joinRunning(
  situation: Situation,
  nodeName: string,
  context: DeployContext,
): Promise<void> {
  const members = nodesIn(situation.remaining);
  const prepared = withNewSecrets(await prepare(situation.after, context, situation.intent));
  const intent = await recordIntent(members, situation.intent, 'Record the change', context);
  const plan = { ...prepared, intent };
  await carryOut(plan, context).catch(async (error: unknown) => {
    const before = specWithoutNew(plan, nodeName);
    if (before !== null) await restoreMembers(before, members, nodeName, context);
    throw error;
  });
}

/**
 * The deployment to return to if the host fails to join. The records may already include it after an
 * interrupted attempt. Null if it was a working member before: then it must stay one.
 */
export function specWithoutNew({ spec, hosts }: Design, nodeName: string): DeploymentSpec | null {
  const isMember = hosts.some((host) => host.node.name === nodeName && isWorkingMember(host));
  return isMember ? null : withoutHost(spec, nodeName);
}

/**
 * Uses a signal of its own: the operation may be cancelled already, and the members must be restored all the
 * same. Reports a finding if that fails. Never rejects, so that the admin sees why the host did not join.
 */
export async function restoreMembers(
  before: DeploymentSpec,
  members: readonly Node[],
  nodeName: string,
  context: DeployContext,
): Promise<void> {
  const signal = new AbortController().signal;
  const undoing = { ...context, signal };
  // After an earlier attempt, the new host may be listed as a member.
  const others = members.filter(({ name }) => name !== nodeName);
  try {
    const former = await prepare(before, undoing);
    await executePlan(former, undoing, (steps) =>
      [...steps, ...withdrawalSteps(former.leader, nodeName), ...forgetNodeSteps(others, nodeName)].map(
        (step) => ({ ...step, id: `undo/${step.id}` }),
      ),
    );
  } catch (error) {
    const { message, cause } = toErrorInfo(error);
    context.reporter.finding({
      id: 'members-not-restored',
      severity: 'error',
      host: nodeName,
      title: `The cluster still counts ${nodeName}, which did not join.`,
      cause: [message, cause].filter((part) => part !== undefined).join(' '),
      remedy: `Choose “Finish the change”, or remove ${nodeName} from the cluster. Until then, one more of the other hosts must be up for a failover to begin.`,
    });
  }
}
