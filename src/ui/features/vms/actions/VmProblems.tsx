import { Button } from '@patternfly/react-core';
import type { Operation } from '../../../../contract/console-api/operation.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { useAction } from '../../../components/useAction.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/actions.ts';
import { offeredActions } from './targets.ts';
import { useAct } from './VmActions.tsx';

const words = texts.results;

/** More would push the list out of view. The activity screen shows them all. */
const mostShown = 3;

const kinds: readonly Operation['kind'][] = ['vm-power', 'vm-migration', 'vm-snapshot'];

/** Actions on these VMs that failed, until an admin dismisses them. */
export function VmProblems({ rows }: { rows: readonly ShownVm[] }) {
  const operations = useConsole((state) => state.operations);
  const byUuid = new Map(rows.map((row) => [row.uuid, row]));
  return operations
    .filter(({ kind, state }) => kinds.includes(kind) && state === 'failed')
    .map((operation) => <FailedOperation key={operation.id} operation={operation} byUuid={byUuid} />);
}

interface FailedOperationProps {
  operation: Operation;
  byUuid: ReadonlyMap<string, ShownVm>;
}

function FailedOperation({ operation, byUuid }: FailedOperationProps) {
  const call = useCall();
  const dismiss = useAction(() => call('operations.dismiss', { operationId: operation.id }));
  const failed = operation.steps.flatMap(({ id, error }) => {
    const row = byUuid.get(id);
    // A guest that shut down late, or was forced off, is off by now.
    const isOver = row === undefined || (error?.kind === 'timeout' && isOff(row.state));
    return error === undefined || isOver ? [] : [{ row, error }];
  });
  if (failed.length === 0) return null;
  const more = failed.length - mostShown;
  return (
    <Panel
      title={
        operation.steps.length === 1
          ? words.failed(operation.title)
          : words.someFailed(operation.title, failed.length)
      }
      actions={
        <Button variant="link" isInline isDisabled={dismiss.pending} onClick={() => void dismiss.run()}>
          {words.dismiss}
        </Button>
      }
    >
      {failed.slice(0, mostShown).map(({ row, error }) => (
        <Problem key={row.uuid} row={row} error={error} />
      ))}
      {more > 0 ? (
        <a href={routeHref({ screen: 'activity', operationId: operation.id })}>{words.more(more)}</a>
      ) : null}
    </Panel>
  );
}

function Problem({ row, error }: { row: ShownVm; error: NonNullable<Operation['error']> }) {
  const act = useAct();
  const doing = useConsole(selectVmActions);
  const force = offeredActions([row], doing).find(({ action }) => action === 'force-off');
  const remedy =
    error.kind === 'timeout' && force !== undefined && act !== null
      ? { retry: { label: words.forceOff(row.name), run: () => act(force) } }
      : {};
  return <ErrorNotice error={error} {...remedy} />;
}
