import type { Operation } from '../../../../contract/console-api/operation.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { type Action, useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { isEnded } from '../../operations/progress.ts';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { useSpec } from '../defaults/useSpec.ts';
import { specKey } from '../draft/deployStore.ts';

export interface Check extends Action<[]> {
  /** The last check, or the deployment that began with one. Undefined if the choices have changed since. */
  operation: Operation | undefined;
  isRunning: boolean;
  /** What the check has found so far. */
  findings: Finding[];
}

const nothing: Finding[] = [];

/** Checks the hosts against the current choices. Changes nothing on them. */
export function useCheck(): Check {
  const call = useCall();
  const store = useDeployStore();
  const { spec } = useSpec();
  const last = useDeploy((state) => state.check);
  const action = useAction(async () => {
    if (spec === null) return;
    const { operationId } = await call('deploy.preflight', spec);
    store.setState({ check: { operationId, spec: specKey(spec) } });
  });
  const isCurrent = spec !== null && last?.spec === specKey(spec);
  const operation = useConsole((state) =>
    isCurrent ? state.operations.find(({ id }) => id === last.operationId) : undefined,
  );
  return {
    ...action,
    operation,
    isRunning: action.pending || (operation !== undefined && !isEnded(operation)),
    findings: operation?.findings ?? nothing,
  };
}
