import { useState } from 'react';
import type { CopyDecision, CopyStop, NamedCopy } from '../../../contract/vm/copies.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { useAnswer } from '../../components/useAnswer.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

export type CopyAction = CopyDecision['what'] | CopyStop['action'];

export interface CopyRequest<Action = CopyAction> {
  action: Action;
  copy: NamedCopy;
  node: string;
}

interface DialogProps<Action> extends CopyRequest<Action> {
  clusterId: string;
  close: () => void;
}

export function CopyDialog({ action, ...props }: DialogProps<CopyAction>) {
  const [attempt, setAttempt] = useState(0);
  if (action === 'shut-down' || action === 'force-off') return <StopDialog {...props} action={action} />;
  return <DecideDialog key={attempt} {...props} action={action} again={() => setAttempt(attempt + 1)} />;
}

/** Cannot be confirmed before the host has said what is lost. */
function DecideDialog({
  clusterId,
  node,
  copy,
  action,
  close,
  again,
}: DialogProps<CopyDecision['what']> & { again: () => void }) {
  const call = useCall();
  const decision = { clusterId, node, copy, what: action };
  const { answer, error } = useAnswer(() => call('copies.preview', decision), copy.id);
  return (
    <ActionDialog
      title={texts.titles[action](copy)}
      action={texts.actions[action]}
      isDanger
      isDisabled={answer === null}
      perform={() => call('copies.decide', { ...decision, generation: answer?.generation })}
      close={close}
    >
      {copy.outdatedAt === undefined ? null : (
        <p>
          <Age at={copy.outdatedAt} prefix={texts.wasTheVm} />.
        </p>
      )}
      <div className="mm-stack" aria-live="polite">
        {answer === null && error === null ? <Status tone="working">{texts.checking}</Status> : null}
        {answer?.notes.map((note, index) => (
          <p key={note}>{index === 0 && action === 'choose' ? <strong>{note}</strong> : note}</p>
        ))}
        <ErrorNotice error={error} retry={{ label: texts.checkAgain, run: again }} />
      </div>
    </ActionDialog>
  );
}

function StopDialog({ close, ...request }: DialogProps<CopyStop['action']>) {
  const call = useCall();
  const { action, copy } = request;
  return (
    <ActionDialog
      title={texts.titles[action](copy)}
      action={texts.actions[action]}
      isDanger
      perform={() => call('copies.stop', request)}
      close={close}
    >
      <p>{texts.stops[action]}</p>
      <p>{texts.onlyThis(copy.name)}</p>
    </ActionDialog>
  );
}
