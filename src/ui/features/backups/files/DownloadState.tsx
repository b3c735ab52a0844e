import { Button } from '@patternfly/react-core';
import type { Operation } from '../../../../contract/console-api/operation.ts';
import { CopyButton } from '../../../components/CopyButton.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { isEnded } from '../../operations/progress.ts';
import { texts } from '../texts/index.ts';

const words = texts.download;

/** Progress of a download, and where it was saved. */
export function DownloadState({ operation }: { operation: Operation }) {
  const call = useCall();
  const cancel = useAction(() => call('operations.cancel', { operationId: operation.id }));
  const { state, error, title, findings } = operation;
  const [step] = operation.steps;
  if (error !== undefined) return <ErrorNotice error={error} />;
  if (state === 'cancelled') return <Status tone="refused">{words.cancelled(title)}</Status>;
  if (state === 'done') {
    return (
      <>
        {findings.length === 0 ? null : <FindingList findings={findings} hideHost />}
        <div className="mm-bar">
          <Status tone={findings.length === 0 ? 'ok' : 'warning'}>{words.savedAs(step?.title ?? '')}</Status>
          <CopyButton label={words.copyPath} text={step?.title ?? ''} />
        </div>
      </>
    );
  }
  return (
    <div className="mm-bar">
      <Status tone="working">{words.progress(title, step?.detail ?? words.starting)}</Status>
      {isEnded(operation) ? null : (
        <Button
          variant="link"
          isInline
          isDisabled={state === 'cancelling' || cancel.pending}
          onClick={() => void cancel.run()}
        >
          {words.cancel}
        </Button>
      )}
    </div>
  );
}
