import { Button, Content } from '@patternfly/react-core';
import { type ReactNode, useState } from 'react';
import type { ClusterChange } from '../../../../contract/deployment/change.ts';
import type { ErrorInfo } from '../../../../contract/errors.ts';
import type { SiteDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { texts as common } from '../../../components/texts.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { ReplicasStay } from '../cluster/ReplicasStay.tsx';
import { VmsLeftAlone } from '../cluster/VmsLeftAlone.tsx';
import { texts } from '../texts/index.ts';
import { VmsStillDown } from './VmsStillDown.tsx';

const words = texts.change;

interface ChangePreviewProps extends SiteDialogProps {
  /** Shown until the preview has come, which has its own. */
  title: string;
  change: ClusterChange;
  /** Returns to the choices. */
  edit: () => void;
}

/** What a change will do, and what protection the cluster has afterwards. Starts exactly that change. */
export function ChangePreviewDialog({ title, clusterId, change, edit, close }: ChangePreviewProps) {
  const call = useCall();
  const ask = () => call('deploy.previewChange', { clusterId, change });
  const { answer: preview, error, again } = useAnswer(ask, clusterId);
  const [typed, setTyped] = useState('');
  const back = (
    <div>
      <Button variant="link" isInline onClick={edit}>
        {words.edit}
      </Button>
    </div>
  );
  if (preview === null) return <Waiting {...{ title, error, again, close }}>{back}</Waiting>;
  const { id: reviewed, steps, protection, findings, confirm, leftAlone = [] } = preview;
  const isRefused = findings.some(({ severity }) => severity === 'error');
  const submit = async () => {
    const { operationId } = await call('deploy.change', { clusterId, change, reviewed, confirm });
    navigate({ screen: 'activity', operationId });
    return true;
  };
  return (
    <FormDialog
      title={preview.title}
      action={words.start}
      size="medium"
      isDanger={confirm !== undefined}
      isDisabled={isRefused || typed !== (confirm ?? '')}
      {...{ submit, close }}
    >
      <Content>
        <h2>{words.steps}</h2>
        <ol>
          {steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ol>
        <h2>{words.afterwards}</h2>
        <p>{protection}</p>
        <VmsLeftAlone clusterId={clusterId} isLeaving={(host) => leftAlone.includes(host)} />
        {leftAlone.map((node) => (
          <ReplicasStay key={node} clusterId={clusterId} node={node} />
        ))}
      </Content>
      <VmsStillDown clusterId={clusterId} leaving={change.remove ?? []} />
      {findings.length === 0 ? null : <FindingList findings={findings} />}
      {back}
      {confirm === undefined || isRefused ? null : (
        <TextField
          label={common.confirmByTyping(words.confirmName, confirm)}
          value={typed}
          onChange={setTyped}
        />
      )}
    </FormDialog>
  );
}

interface WaitingProps {
  title: string;
  error: ErrorInfo | null;
  again: () => void;
  close: () => void;
  children?: ReactNode;
}

/** Stands in while the hosts are asked, and shows why they could not answer. */
export function Waiting({ title, error, again, close, children }: WaitingProps) {
  return (
    <FormDialog
      {...{ title, close }}
      action={words.start}
      size="medium"
      isDisabled
      submit={async () => false}
    >
      {error === null ? <p role="status">{words.reading}</p> : null}
      <ErrorNotice error={error} retry={{ label: words.again, run: again }} />
      {children}
    </FormDialog>
  );
}
