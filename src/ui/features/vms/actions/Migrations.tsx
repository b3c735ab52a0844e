import { Button } from '@patternfly/react-core';
import type { Operation } from '../../../../contract/console-api/operation.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/actions.ts';

const words = texts.results;

/**
 * Migrations of these VMs that were started in this console, with their progress. The admin can cancel them.
 */
export function Migrations({ rows }: { rows: readonly ShownVm[] }) {
  const operations = useConsole((state) => state.operations);
  const uuids = new Set(rows.map(({ uuid }) => uuid));
  return operations
    .filter(({ kind, endedAt }) => kind === 'vm-migration' && endedAt === undefined)
    .filter(({ steps }) => steps.some(({ id }) => uuids.has(id)))
    .map((operation) => <Migration key={operation.id} operation={operation} />);
}

function Migration({ operation }: { operation: Operation }) {
  const call = useCall();
  const cancel = useAction(() => call('operations.cancel', { operationId: operation.id }));
  const isCancelling = operation.state === 'cancelling';
  return (
    <Panel
      title={operation.title}
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={isCancelling || cancel.pending}
          onClick={() => void cancel.run()}
        >
          {isCancelling ? words.cancelling : words.cancel}
        </Button>
      }
    >
      {cancel.error === null ? null : <ErrorNotice error={cancel.error} />}
      <div className="mm-bar">
        {operation.steps
          .filter(({ state }) => state === 'running')
          .map(({ id, title, detail }) => (
            <Status key={id} tone="working">
              {title} <span className="mm-dim">{detail ?? words.waiting}</span>
            </Status>
          ))}
      </div>
    </Panel>
  );
}
