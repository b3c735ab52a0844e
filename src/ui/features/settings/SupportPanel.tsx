import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { DownloadState } from '../backups/files/DownloadState.tsx';
import { isEnded } from '../operations/progress.ts';
import { texts } from './texts.ts';

const words = texts.support;

/** Saves a support file, and shows where it is and which hosts did not answer. */
export function SupportPanel() {
  const call = useCall();
  const [operationId, setOperationId] = useState<string | null>(null);
  const operation = useConsole((state) => state.operations.find(({ id }) => id === operationId));
  const save = useAction(async () => setOperationId((await call('support.save', {})).operationId));
  const isSaving = save.pending || (operation !== undefined && !isEnded(operation));
  return (
    <Panel title={words.title}>
      <div className="mm-stack">
        <p>{words.hint}</p>
        <div>
          <Button variant="secondary" isDisabled={isSaving} onClick={() => void save.run()}>
            {words.save}
          </Button>
        </div>
        {save.error === null ? null : <ErrorNotice error={save.error} />}
        {operation === undefined ? null : <DownloadState operation={operation} />}
      </div>
    </Panel>
  );
}
