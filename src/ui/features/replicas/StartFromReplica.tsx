import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { platformAbilities } from '../../../health/site/abilities.ts';
import { type StartableReplica, startableReplicas } from '../../../health/site/startableReplicas.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAnswer } from '../../components/useAnswer.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';

const words = texts.start;

/** A button for each of these VMs whose host is out of touch, and of which another has a replica. */
export function StartFromReplica({
  clusterId,
  clusterKey,
  uuids,
}: {
  clusterId: string;
  clusterKey: string;
  uuids: readonly string[];
}) {
  const sections = useReplicas(clusterKey);
  const [chosen, setChosen] = useState<StartableReplica | null>(null);
  const vmware = useConsole((state) => selectVmware(state)[clusterKey]);
  const all = startableReplicas(sections, vmware);
  return (
    <>
      {uuids
        .flatMap((uuid) => all.find((each) => each.uuid === uuid) ?? [])
        .map((replica) => (
          <Button key={replica.uuid} variant="secondary" size="sm" onClick={() => setChosen(replica)}>
            {words.button(replica.name)}
          </Button>
        ))}
      {chosen === null ? null : (
        <StartDialog clusterId={clusterId} replica={chosen} close={() => setChosen(null)} />
      )}
    </>
  );
}

function StartDialog({
  clusterId,
  replica,
  close,
}: {
  clusterId: string;
  replica: StartableReplica;
  close: () => void;
}) {
  const { uuid, name, node, from, on = node } = replica;
  const call = useCall();
  const start = (acceptedS?: number) => call('replica.start', { clusterId, node, uuid, acceptedS });
  const { answer, error } = useAnswer(() => start(), uuid);
  return (
    <ActionDialog
      title={words.title(name, on)}
      action={words.action}
      isDanger
      isDisabled={answer === null}
      perform={() => start(answer?.lossS)}
      close={close}
    >
      {error === null ? (
        <strong role="status">{answer === null ? words.asking : words.loss(answer.lossS)}</strong>
      ) : (
        <ErrorNotice error={error} />
      )}
      {answer?.warning === undefined ? (
        <p>{words.otherwise(from, platformAbilities(replica).dropsOldDisks)}</p>
      ) : (
        <Status tone="warning">{answer.warning}</Status>
      )}
    </ActionDialog>
  );
}
