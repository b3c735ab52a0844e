import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { releaseLacksCommand } from '../../ssh/command/releaseLacksCommand.ts';
import type { DeployContext, Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { executePlan } from '../execute/executePlan.ts';
import { probeOf } from '../facts/probe.ts';
import { withdrawalSteps } from '../plan/engine/configuration.ts';
import { prepare } from '../plan/plan.ts';
import { hasPledges } from '../plan/sharingNothing.ts';
import { keepVmwareState } from '../removal/keepVmwareState.ts';
import type { ChangeOptions } from './changeOptions.ts';
import { forgetDocumentsStep, forgetNodeSteps } from './forgetNode.ts';
import { diskSteps, leaverSteps, reportLeavers } from './leave.ts';
import { recordIntent } from './recordIntent.ts';
import { nodesIn, type Situation } from './situation.ts';

/** Removes one host while the engine keeps running on the others. Its VMs keep running. Safe to repeat. */
export async function leaveRunning(
  situation: Situation,
  nodeName: string,
  context: DeployContext,
  options: ChangeOptions,
): Promise<void> {
  const { after } = situation;
  const [remaining, leader] = [nodesIn(situation.remaining), situation.remaining[0].node];
  const own = await leaverSteps(situation, context, { ...options, disarms: hasPledges(after) });
  for (const node of remaining) await keepCopies(node, nodeName, context.signal);
  await keepVmwareState(leader, context);
  const intent = await recordIntent(remaining, situation.intent, 'Record the change', context);
  // First stop the host's resources, while it is still a member. Then remove the host itself, then what the
  // other members know about it.
  await execute(
    withdrawalSteps(leader, nodeName).filter((step) => !step.id.includes(`fence-${nodeName}`)),
    context,
  );
  await execute(own.stop, context);
  await executePlan(await prepare(after, context, intent), context, (steps) => [
    ...steps,
    ...withdrawalSteps(leader, nodeName),
    ...forgetNodeSteps(remaining, nodeName),
    forgetDocumentsStep(leader, nodeName),
  ]);
  await execute([...diskSteps(situation), ...own.clean], context);
  reportLeavers(situation, context);
  await options.onLeft?.();
}

/** The majority that has stored a change may include the host that leaves. */
async function keepCopies({ name, remote }: Node, leaving: string, signal: AbortSignal): Promise<void> {
  const { code, stderr } = await probeOf(remote, signal).exec(
    hostPaths.command,
    'keep-copies',
    '--without',
    leaving,
  );
  // 127: it has no host program yet, which this removal installs.
  if (code === 0 || releaseLacksCommand(stderr) || code === 127) return;
  throw new MinimeError({
    kind: 'tool-failed',
    host: name,
    message: `${leaving} cannot leave yet: ${name} could not fetch what the other hosts know of the VMs.`,
    cause: stderr.trim().slice(0, 1000),
    remedy: 'Fix the cause, and try again.',
  });
}
