import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { useAnswer } from '../../components/useAnswer.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { Packages } from './PreviewTable.tsx';
import { texts } from './texts.ts';

const words = texts.witness;

/** The hosts cannot log in to their witness, so this console updates it, apart from them. */
export function WitnessPanel({ clusterId, address }: { clusterId: string; address: string }) {
  const [checks, setChecks] = useState(0);
  return (
    <Panel
      title={words.title(address)}
      actions={
        <Button variant="secondary" size="sm" onClick={() => setChecks(checks + 1)}>
          {words.again}
        </Button>
      }
    >
      <div className="mm-stack mm-update-table">
        <Checked key={checks} clusterId={clusterId} />
      </div>
    </Panel>
  );
}

function Checked({ clusterId }: { clusterId: string }) {
  const call = useCall();
  const { answer, error } = useAnswer(() => call('update.previewWitness', { clusterId }), clusterId);
  const update = useAction(async () => {
    const { operationId } = await call('update.witness', { clusterId });
    navigate({ screen: 'activity', operationId });
  });
  if (error !== null) return <ErrorNotice error={error} />;
  if (answer === null) return <Status tone="working">{texts.preview.fetching}</Status>;
  if (answer.isSkipped) return <Status tone="ok">{words.upToDate}</Status>;
  return (
    <>
      {answer.count === 0 ? null : <Packages host={answer} />}
      {answer.obstacles.map((obstacle) => (
        <ErrorNotice key={obstacle.message} error={obstacle} />
      ))}
      {answer.obstacles.length > 0 ? null : (
        <>
          <p className="mm-dim">
            {words.reboots[answer.reboot]} {words.risk}
          </p>
          <div>
            <Button
              variant="secondary"
              isLoading={update.pending}
              isDisabled={update.pending}
              onClick={() => void update.run()}
            >
              {words.begin}
            </Button>
          </div>
        </>
      )}
      <ErrorNotice error={update.error} />
    </>
  );
}
