import type { ChangePreview, ClusterChange, NewHost } from '../../../../src/contract/deployment/change.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { ClusterRef, DeployContext } from '../context.ts';
import { refuseObstacles, verifyResult } from '../deploy.ts';
import { prepare, withoutSecrets } from '../plan/plan.ts';
import { secretParametersOf } from '../plan/secretParameters.ts';
import { preflight } from '../preflight/preflight.ts';
import { unfinished } from '../record.ts';
import type { ChangeOptions } from './changeOptions.ts';
import { cleanFormerWitnesses } from './formerWitness.ts';
import { joinRunning } from './joinRunning.ts';
import { leaveRunning } from './leaveRunning.ts';
import { nothingToDo, previewOf } from './preview.ts';
import { clearIntent, dropTitles } from './recordIntent.ts';
import { baseOf, nodesIn, type Reading, type Situation, situationOf } from './situation.ts';
import { changeWhilePaused } from './whilePaused.ts';

/**
 * Changes the hosts, the witness or the fencing of a running cluster. No VM stops. An empty request finishes
 * the change that was interrupted. All hosts that the cluster is to have must be reachable.
 */
export async function changeCluster(
  cluster: ClusterRef,
  request: ClusterChange,
  context: DeployContext,
  options: ChangeOptions = {},
): Promise<void> {
  const situation = await situationOf(cluster, request, context);
  if ('found' in situation) return await dropTitles(situation.found, context);
  mustBeReviewed(situation, options.reviewed);
  const { intent, after, leaving } = situation;
  const [joining] = intent.joining;
  const isChecked = intent.pauses || joining !== undefined;
  if (isChecked) refuseObstacles(await preflight(after, context, { isChange: true }));
  if (intent.pauses) await changeWhilePaused(situation, context, options);
  else if (joining !== undefined) await joinRunning(situation, joining.nodeName, context);
  else for (const { nodeName } of leaving) await leaveRunning(situation, nodeName, context, options);
  await cleanFormerWitnesses(situation, context);
  const plan = await prepare(after, context, intent);
  await clearIntent(plan, context);
  if (isChecked) await verifyResult(plan, { done: 0, unchanged: 0, durations: {} }, context);
}

export const addHost = (cluster: ClusterRef, add: NewHost, context: DeployContext): Promise<void> =>
  changeCluster(cluster, { add }, context);

export const removeHost = (
  cluster: ClusterRef,
  nodeName: string,
  context: DeployContext,
  options?: ChangeOptions,
): Promise<void> => changeCluster(cluster, { remove: [nodeName] }, context, options);

function mustBeReviewed(situation: Situation, reviewed: string | undefined): void {
  const { begun, supersedes } = situation;
  if (reviewed === undefined && supersedes && begun !== undefined)
    throw new MinimeError({ kind: 'conflict', ...unfinished(begun) });
  if (reviewed === undefined || reviewed === previewOf(situation).id) return;
  throw new MinimeError({
    kind: 'conflict',
    message: 'Nothing was changed, because the hosts have changed since the preview.',
    remedy: 'Start the change again, and look at the new preview.',
  });
}

export interface ChangeReview {
  preview: ChangePreview;
  /** The hosts that the cluster is to have, and those of them that join. */
  hosts: readonly { hostId: string }[];
  joining: DeploymentSpec['hosts'];
  /** The inventory IDs of the hosts that leave, and of the witnesses that the change works on. */
  leavingIds: string[];
  witnessIds: string[];
}

/** What a change would do, and to which machines. Read-only. */
export async function reviewChange(
  cluster: ClusterRef,
  request: ClusterChange,
  context: Reading,
): Promise<ChangeReview> {
  const situation = await situationOf(cluster, request, context);
  if ('found' in situation)
    return {
      preview: nothingToDo,
      hosts: nodesIn(situation.found),
      joining: [],
      leavingIds: [],
      witnessIds: [],
    };
  const { after, intent, leaving, formerWitnesses } = situation;
  return {
    preview: previewOf(situation),
    hosts: after.hosts,
    joining: after.hosts.filter((host) => intent.joining.some(({ nodeName }) => nodeName === host.nodeName)),
    leavingIds: leaving.flatMap(({ hostId }) => hostId ?? []),
    witnessIds: [after.witness, ...formerWitnesses].flatMap((one) => one?.hostId || []),
  };
}

/** The choices that the next change starts from, without passwords. Read-only. */
export async function choicesOf(
  cluster: ClusterRef,
  context: Reading,
): Promise<{ spec: DeploymentSpec; unfinished?: string }> {
  const { base, begun } = await baseOf(cluster, context);
  return { spec: withoutSecrets(base, secretParametersOf(base)), ...(begun && { unfinished: begun.title }) };
}
