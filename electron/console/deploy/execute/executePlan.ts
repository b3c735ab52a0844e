import type { DeployContext } from '../context.ts';
import type { Design } from '../plan/design.ts';
import { hasAllKeys, withMadeKeys } from '../plan/dispatch.ts';
import type { Step } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { type ExecutionResult, execute } from './execute.ts';

/**
 * Executes the steps of a plan that `choose` returns; it may also add steps. Some files contain keys of hosts
 * that have none yet: these files are completed once those hosts have created their keys.
 */
export async function executePlan(
  plan: Design,
  context: Pick<DeployContext, 'reporter' | 'signal'>,
  choose: (steps: Step[]) => Step[] = (steps) => steps,
  /** Runs once the firewalls are open. If it rejects, no further step starts. */
  whenOpen?: () => Promise<void>,
): Promise<ExecutionResult> {
  const { signal } = context;
  const stepsOf = (design: Design) => choose(deploymentSteps(design, signal));
  return await execute(stepsOf(plan), context, {
    after: 'keys',
    steps: async () => {
      await whenOpen?.();
      return stepsOf(hasAllKeys(plan) ? plan : await withMadeKeys(plan, signal));
    },
  });
}
