import { createHash } from 'node:crypto';
import type { PlanStep } from '../../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { probeOf } from '../facts/probe.ts';
import { review } from '../plan/assess.ts';
import type { Design } from '../plan/design.ts';
import { dispatchPaths } from '../plan/dispatch.ts';
import { CIB_FILE, changesCib, configurationSteps } from '../plan/engine/configuration.ts';
import { filesOf } from '../plan/files.ts';
import { firewallSteps } from '../plan/firewall.ts';
import { fileStep, type Step } from '../plan/step.ts';

export interface UpdateReview {
  /** Hash of the steps. */
  id: string;
  steps: PlanStep[];
}

const reviewedPaths: ReadonlySet<string> = new Set([...dispatchPaths, hostPaths.hostConfig]);

/**
 * The changes to which hosts may log in, at which addresses and ports they find each other, and how they are fenced.
 */
export async function reviewOf(plan: Design, signal: AbortSignal): Promise<UpdateReview> {
  const files = plan.hosts.flatMap((host) =>
    filesOf(plan, host)
      .filter(({ path }) => reviewedPaths.has(path))
      .map(({ title, ...file }) => fileStep(host.node, 'files', title, file)),
  );
  const configuration = configurationSteps(plan);
  const [changedFiles, changedCib] = await Promise.all([
    changesOf([...files, ...plan.hosts.flatMap((host) => firewallSteps(plan.spec, host))], signal),
    changesOf(configuration.filter(changesCib), signal),
  ]);
  // The command only names a file. This file holds the configuration that Pacemaker gets.
  const resources = configuration.filter(({ action }) => action.kind === 'file' && action.path === CIB_FILE);
  const steps = [
    ...changedFiles,
    ...(changedCib.length === 0 ? [] : await reviewed(resources, signal)),
    ...changedCib,
  ];
  return { id: createHash('sha256').update(JSON.stringify(steps)).digest('hex'), steps };
}

const changesOf = async (steps: readonly Step[], signal: AbortSignal): Promise<PlanStep[]> =>
  (await reviewed(steps, signal)).filter(({ action }) =>
    action.kind === 'file' ? action.change !== 'same' : !action.done,
  );

const reviewed = (steps: readonly Step[], signal: AbortSignal): Promise<PlanStep[]> =>
  Promise.all(
    steps.map((step) => {
      const { remote } = step.node;
      return review(step, probeOf(remote, signal), (path) => remote.readFile(path, { signal }));
    }),
  );
