import type { Finding } from '../../../../src/contract/finding.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { testPath } from '../facts/answers.ts';
import { hostConfigOf } from '../facts/existingCluster.ts';
import { probeOf } from '../facts/probe.ts';
import { catchUpSteps } from '../plan/catchUp.ts';
import { type Design, withNewSecrets } from '../plan/design.ts';
import { prepare } from '../plan/plan.ts';
import { commandStep, type Step } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { QDEVICE_KEYS } from '../plan/witness.ts';
import { proveOpenedPorts } from '../preflight/network.ts';
import type { Intent } from '../record.ts';
import { keepVmwareState } from '../removal/keepVmwareState.ts';
import type { ChangeOptions } from './changeOptions.ts';
import { diskSteps, type LeaverSteps, leaverSteps, reportLeavers } from './leave.ts';
import { mustReachWitness, preparationSteps } from './preparation.ts';
import { inPart, recordIntent } from './recordIntent.ts';
import { nodesIn, type Situation } from './situation.ts';
import { storedCibSteps } from './storedCib.ts';

/*
 * A change that Corosync or SBD can only take at their start. High availability is paused meanwhile, and VMs
 * keep running. Every part can be repeated, except that a host must not be forgotten once its successor
 * exists. So the intent notes how far the change has come:
 *
 * | part | noted afterwards |
 * |---|---|
 * | prepare | the intent itself |
 * | pause, and let hosts leave | `hasLeft` |
 * | configure all hosts | `isConfigured` |
 * | resume | nothing: the hosts know whether they are paused |
 */

/** A pause waits up to 15 minutes for failovers, and then for the engine to stop. */
const PAUSE_TIMEOUT_MS = 40 * 60_000;

export async function changeWhilePaused(
  situation: Situation,
  context: DeployContext,
  options: ChangeOptions,
): Promise<void> {
  const { after, remaining, intent, isPaused } = situation;
  if (intent.isConfigured !== true || isPaused) {
    await prepareHosts(situation, context);
    const own = await leaverSteps(situation, context, options);
    const recorded = await recordIntent(nodesIn(remaining), intent, 'Record the change', context);
    await pauseAndChange({ ...situation, intent: recorded }, own, context, options).catch(
      (error: unknown) => {
        context.reporter.finding(leftPaused);
        throw error;
      },
    );
  }
  const steps = deploymentSteps(await prepare(after, context, intent), context.signal);
  const settling = steps.filter(({ stage }) => ['engine', 'membership', 'configuration'].includes(stage));
  await execute(inPart('settle', settling), context);
}

const leftPaused: Finding = {
  id: 'change-unfinished',
  severity: 'error',
  title: 'The change has not ended, and high availability may still be paused.',
  cause: 'VMs keep running, but nothing fails over while it is.',
  remedy: 'Fix the cause, then choose “Finish the change” on the Overview.',
};

async function pauseAndChange(
  situation: Situation,
  own: LeaverSteps,
  context: DeployContext,
  options: ChangeOptions,
): Promise<void> {
  const { after, remaining, leaving } = situation;
  const [nodes, leader] = [nodesIn(remaining), remaining[0].node];
  let { intent } = situation;
  if (leaving.length > 0) await keepVmwareState(leader, context);
  await execute(inPart('pause', [await pauseStep(leader, intent, context, options)]), context);
  if (leaving.length > 0) {
    await letLeave(situation, own, context);
    await options.onLeft?.();
    const left = intent.leaving.map((one) => ({ ...one, hasLeft: true as const }));
    intent = await recordIntent(nodes, { ...intent, leaving: left }, 'Record who has left', context);
    reportLeavers(situation, context);
  }
  await configure(
    { ...withNewSecrets(await prepare(after, context, intent)), intent },
    leader,
    context,
    options,
  );
  await recordIntent(nodes, { ...intent, isConfigured: true }, 'Record that all is configured', context);
  await execute([resumeStep(leader, options)], context);
}

async function prepareHosts({ after, intent, leaving }: Situation, context: DeployContext): Promise<void> {
  const plan = withNewSecrets(await prepare(after, context, intent));
  const installed = leaving.flatMap((one) => one.installed ?? []);
  // A host that leaves may have the name of its successor.
  const steps = preparationSteps(plan, installed, context.signal).map((step) =>
    installed.some(({ node }) => node === step.node) ? { ...step, id: `leaving/${step.id}` } : step,
  );
  await execute(inPart('prepare', steps), context);
  await proveOpenedPorts(plan, context);
  await mustReachWitness(plan, context);
}

async function letLeave(situation: Situation, own: LeaverSteps, context: DeployContext): Promise<void> {
  const { remaining, leaving } = situation;
  // The majority that has stored a change may include a host that leaves.
  const answering = leaving.flatMap(({ installed }) => (installed?.existing.answersPeers ? installed : []));
  const sources = nodesIn([...remaining, ...answering]).map(({ name }) => name);
  const fetching = remaining.flatMap(({ node }) => catchUpSteps(node, sources));
  for (const steps of [fetching, own.stop, diskSteps(situation), own.clean])
    await execute(inPart('leave', steps), context);
}

/** Gives all hosts the files of the target. Starts no engine. */
async function configure(
  plan: Design & { intent: Intent },
  leader: Node,
  context: DeployContext,
  options: ChangeOptions,
): Promise<void> {
  const { intent } = plan;
  const needsEngine = ({ stage, id }: Step): boolean =>
    ['fencing', 'membership', 'configuration'].includes(stage) || /\/engine\/(start|reload)$/.test(id);
  const steps = [
    ...deploymentSteps(plan, context.signal).filter((step) => !needsEngine(step)),
    ...(plan.spec.witness === undefined ? plan.hosts.map(({ node }) => dropWitnessKeysStep(node)) : []),
  ];
  await execute(inPart('configure', steps), context);
  // A resumption starts only hosts that take part in the pause.
  if (intent.joining.length > 0)
    await execute(
      inPart('join', [await pauseStep(leader, { leaving: [], joining: [] }, context, options)]),
      context,
    );
  const gone = intent.isConfigured === true ? [] : intent.leaving.map(({ nodeName }) => nodeName);
  await execute(inPart('stored', storedCibSteps(plan, leader, gone)), context);
}

const dropWitnessKeysStep = (node: Node): Step =>
  commandStep(node, 'files', 'no-witness', 'Delete the keys for a former witness', {
    argv: ['rm', '--recursive', '--force', '--', QDEVICE_KEYS],
    done: async (probe) => !(await testPath(probe, '-e', QDEVICE_KEYS)),
  });

/** Hosts that leave or join need not answer. The pause itself refuses if such a host is still a member. */
async function pauseStep(
  leader: Node,
  { leaving, joining }: Pick<Intent, 'leaving' | 'joining'>,
  { signal }: DeployContext,
  options: ChangeOptions,
): Promise<Step> {
  const known = Object.keys((await hostConfigOf(probeOf(leader.remote, signal)))?.dispatch?.hosts ?? {});
  const without = known.filter((name) => [...leaving, ...joining].some(({ nodeName }) => nodeName === name));
  const flags = ['--for-change', ...(without.length === 0 ? [] : ['--without', ...without])];
  return haStep(leader, 'Pause high availability on all hosts (VMs run on)', ['pause', ...flags], options);
}

const resumeStep = (leader: Node, options: ChangeOptions): Step =>
  haStep(leader, 'Resume high availability on all hosts', ['resume', '--for-change'], options);

const haStep = (
  leader: Node,
  title: string,
  [verb = '', ...flags]: readonly string[],
  { by }: ChangeOptions,
): Step =>
  commandStep(leader, 'engine', verb, title, {
    argv: [hostPaths.command, 'ha', verb, ...(by === undefined ? [] : [`--by=${by}`]), ...flags],
    // Its log comes before the reason, in JSON, and its progress after it.
    reason: (output) => output.split('\n').find((line) => !line.startsWith('{')),
    done: () => Promise.resolve(false),
    verify: false,
    timeoutMs: PAUSE_TIMEOUT_MS,
  });
