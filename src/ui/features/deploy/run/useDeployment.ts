import type { Operation } from '../../../../contract/console-api/operation.ts';
import { choiceWarnings } from '../../../../contract/deployment/choiceWarnings.ts';
import type { ErrorInfo } from '../../../../contract/errors.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { selectHosts } from '../../../../health/site/hosts.ts';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { isEnded } from '../../operations/progress.ts';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { useErased, useSpec } from '../defaults/useSpec.ts';
import { type DeployStep, specKey } from '../draft/deployStore.ts';
import { refusal } from '../draft/eligibility.ts';
import { lineOfField } from '../draft/lineOfField.ts';
import { inputSteps, type Problems } from '../draft/toSpec.ts';
import { texts } from '../texts/index.ts';

const words = texts.deploy;

export interface Deployment {
  /** The step to show now. */
  step: DeployStep;
  /** What is wrong with the choices. */
  problems: Problems;
  isRunning: boolean;
  pending: boolean;
  error: ErrorInfo | null;
  /** Why not even a check can start. Null if it can. */
  gap: string | null;
  /** Why the deployment cannot start. Null if it can. */
  obstacle: string | null;
  /** Checks, deploys and verifies. With `planId`, it runs only the plan that was reviewed under this id. */
  start: (planId?: string) => Promise<void>;
}

/** Whether a deployment can start, and its current state. */
export function useDeployment(isAsking: boolean): Deployment {
  const call = useCall();
  const store = useDeployStore();
  const step = useDeploy((state) => state.step);
  const runId = useDeploy((state) => state.runId);
  // After a reload, the proposal no longer shows what the check has found.
  const showsCheck = useDeploy((state) => state.check !== null);
  const acceptsRisk = useDeploy((state) => state.acceptsRisk);
  const { spec, problems } = useSpec();
  const erased = useErased();
  const hostProblem = useHostProblem();
  const all: Problems = hostProblem === null ? problems : { ...problems, hosts: { hosts: hostProblem } };
  const running = useConsole((known) => known.operations.find(({ id }) => id === runId));
  const start = useAction(async (planId?: string) => {
    if (spec === null) return;
    const { operationId } = await call('deploy.run', { spec, planId });
    store.setState({ runId: operationId, check: { operationId, spec: specKey(spec) }, step: 'run' });
  });

  const wrong = inputSteps.flatMap((one) =>
    Object.keys(all[one]).map((field) => texts.lines.titles[lineOfField(one, field)]),
  );
  const gap = isAsking ? words.asking : wrong.length > 0 ? words.fixFirst([...new Set(wrong)]) : null;
  const missingConsent = (): string | null => {
    const isRisky = spec !== null && choiceWarnings(spec).some(({ severity }) => severity === 'error');
    if (isRisky && !acceptsRisk) return words.acceptFirst;
    return erased.isAccepted ? null : words.confirmFirst;
  };
  return {
    step:
      step === 'run' && showsCheck && running !== undefined && endedDuringCheck(running) ? 'proposal' : step,
    problems: all,
    isRunning: running !== undefined && !isEnded(running),
    pending: start.pending,
    error: start.error,
    gap,
    obstacle: gap ?? missingConsent(),
    start: async (planId) => void (await start.run(planId)),
  };
}

/** True if the deployment ended during its check. */
export function endedDuringCheck({ state, steps }: Operation): boolean {
  return ['failed', 'cancelled'].includes(state) && steps.every(({ id }) => id.startsWith('preflight/'));
}

/** Why a selected host can no longer take part: it is gone, or joined a cluster. Null if all can. */
function useHostProblem(): string | null {
  const hostIds = useDeploy((state) => state.draft.hostIds);
  const hosts = useConsole(selectHosts);
  const clusters = useConsole(selectClusters);
  const bareEmbedded = useConsole(({ embedded }) => embedded?.bare === true);
  for (const id of hostIds) {
    const host = hosts[id];
    if (host === undefined) return words.hostGone;
    const cluster = clusters.find((known) => known.hosts.some((row) => row.host?.id === id)) ?? null;
    const reason = refusal(host, cluster, bareEmbedded);
    if (reason !== null) return words.hostRefused(host.name, reason);
  }
  return null;
}
