import { Button } from '@patternfly/react-core';
import { ListIcon } from '@patternfly/react-icons';
import { Td, Tr } from '@patternfly/react-table';
import type { Operation } from '../../../contract/console-api/operation.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { formatSpan } from '../../components/format.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { useAction } from '../../components/useAction.ts';
import { routeHref } from '../../routes/routes.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { TryAgain } from '../pause/TryAgain.tsx';
import { OperationView } from './OperationView.tsx';
import { isEnded, operationTone } from './progress.ts';
import { texts } from './texts.ts';

const words = texts.activity;

/** Everything that Minime is doing or has recently done, and one operation in full. */
export function ActivityScreen({ operationId }: { operationId: string | null }) {
  const operations = useConsole((state) => state.operations);
  const chosen = operations.find(({ id }) => id === operationId) ?? null;
  return (
    <Screen title={words.title}>
      {operations.length === 0 ? (
        <Nothing title={words.none} icon={ListIcon}>
          {words.noneBody}
        </Nothing>
      ) : (
        <div className="mm-panel mm-scroll-x">
          <DataTable
            label={words.table}
            columns={[words.operation, words.state, words.started, words.took, [words.actions, 'actions']]}
          >
            {operations.map((operation) => (
              <OperationRow key={operation.id} operation={operation} isChosen={operation.id === chosen?.id} />
            ))}
          </DataTable>
        </div>
      )}
      {chosen === null ? null : (
        <Panel title={chosen.title}>
          <OperationView operation={chosen} next={<TryAgain operation={chosen} />} />
        </Panel>
      )}
    </Screen>
  );
}

function OperationRow({ operation, isChosen }: { operation: Operation; isChosen: boolean }) {
  const call = useCall();
  const { run, pending, error } = useAction(() => call('operations.dismiss', { operationId: operation.id }));
  return (
    <Tr className={isChosen ? 'mm-chosen' : ''}>
      <Td dataLabel={words.operation}>
        <a
          href={routeHref({ screen: 'activity', operationId: operation.id })}
          aria-current={isChosen ? 'true' : undefined}
        >
          {operation.title}
        </a>
      </Td>
      <Td dataLabel={words.state}>
        <Status tone={operationTone[operation.state]}>{texts.states[operation.state]}</Status>
        {operation.error === undefined ? null : <div className="mm-dim">{operation.error.message}</div>}
      </Td>
      <Td dataLabel={words.started}>
        <Age at={operation.startedAt} />
      </Td>
      <Td dataLabel={words.took}>
        {operation.endedAt === undefined ? '' : formatSpan(operation.endedAt - operation.startedAt)}
      </Td>
      <Td>
        {isEnded(operation) ? (
          <Button
            variant="link"
            isInline
            isDisabled={pending}
            onClick={() => void run()}
            aria-label={words.dismissOf(operation.title)}
          >
            {words.dismiss}
          </Button>
        ) : null}
        {error === null ? null : <ErrorNotice error={error} />}
      </Td>
    </Tr>
  );
}
