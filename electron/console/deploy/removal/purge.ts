import { MinimeError } from '../../../../src/contract/errors.ts';
import { firstOf } from '../../../../src/util/words.ts';
import type { DeployContext, Node } from '../context.ts';
import type { Distribution, InterruptedInstall } from '../distributions/distribution.ts';
import { ask } from '../facts/ask.ts';
import { probeOf } from '../facts/probe.ts';
import { findInterruptedInstall, repairSteps } from '../plan/packages/repair.ts';
import { commandStep, type Step } from '../plan/step.ts';

export interface Purge {
  /** Null if Minime does not know the package manager. */
  distribution: Distribution | null;
  purge: readonly string[];
  cutOff: InterruptedInstall | null;
}

/**
 * Which of the packages in a manifest can go. None if other packages need one of them: the manifest may then also list
 * others that were there before.
 */
export async function planPurge(
  node: Node,
  distribution: Distribution | null,
  listed: readonly string[],
  { signal, reporter }: Pick<DeployContext, 'signal' | 'reporter'>,
): Promise<Purge> {
  const nothing: Purge = { distribution, purge: [], cutOff: null };
  // With dnf, releases up to 0.3.0 could list packages that were there before. No package needs sshd, but the admin does.
  const ours = listed.filter((name) => !distribution?.packages['ssh-server'].includes(name));
  if (distribution === null || ours.length === 0) return nothing;
  const probe = probeOf(node.remote, signal);
  const cutOff = await findInterruptedInstall(probe, distribution);
  // If an installation was interrupted, the repair may install the rest of our packages first.
  const purge = cutOff === null ? await ask(probe, distribution.installed(ours)) : ours;
  const others = purge.length === 0 ? [] : await ask(probe, distribution.dependants(purge));
  if (others.length === 0) return { distribution, purge, cutOff };
  reporter.finding({
    id: 'packages-kept',
    severity: 'info',
    host: node.name,
    title: `The packages that deployment installed stay on ${node.name}.`,
    cause: `${firstOf(others, 5)} would go with them.`,
    remedy: 'Remove them by hand if they are not needed.',
  });
  return nothing;
}

export function purgeSteps(node: Node, { distribution, purge, cutOff }: Purge): Step[] {
  if (distribution === null || purge.length === 0) return [];
  return [
    ...repairSteps(node, 'clean', distribution, cutOff),
    commandStep(node, 'clean', 'packages', `Remove ${purge.length} packages that deployment installed`, {
      argv: distribution.purge(purge),
      reason: distribution.reason,
      async guard(probe) {
        // Minutes have passed since the plan, and apt would take along whatever has come to need them.
        const others = await ask(probe, distribution.dependants(purge));
        if (others.length === 0) return;
        throw new MinimeError({
          kind: 'conflict',
          message: `Packages that deployment installed are now needed by ${firstOf(others, 5)}.`,
          remedy: 'Start the removal again. It will keep them.',
        });
      },
      done: async (probe) => (await ask(probe, distribution.installed(purge))).length === 0,
      interruptible: false,
      timeoutMs: 900_000,
    }),
  ];
}
