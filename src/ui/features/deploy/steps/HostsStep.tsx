import { Alert } from '@patternfly/react-core';
import { PlusCircleIcon } from '@patternfly/react-icons';
import { Table, Tbody, Td, Th, Thead, Tr } from '@patternfly/react-table';
import { canGrow } from '../../../../health/site/abilities.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { type HostIdentity, selectHosts } from '../../../../health/site/hosts.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { EmbeddedLabel } from '../../embedded/EmbeddedLabel.tsx';
import { AddHostDialog } from '../../host-connection/AddHostDialog.tsx';
import { hostStatus } from '../../host-connection/hostStatus.ts';
import { useDeploy, useEditDraft } from '../DeployContext.tsx';
import { touch } from '../draft/draft.ts';
import { refusal } from '../draft/eligibility.ts';
import { texts } from '../texts/index.ts';
import { StepFrame } from './StepFrame.tsx';

const words = texts.hosts;
const { columns } = words;

export function HostsStep({ problems: { hosts: problem } }: { problems: Record<string, string> }) {
  const hosts = Object.values(useConsole(selectHosts));
  const chosen = useDeploy((state) => state.draft.hostIds);
  const edit = useEditDraft();
  const choose = (id: string, yes: boolean) =>
    edit((draft) => {
      const others = draft.hostIds.filter((known) => known !== id);
      return touch({ ...draft, hostIds: yes ? [...others, id] : others }, 'hosts');
    });
  return (
    <StepFrame title={words.title} intro={words.intro}>
      {problem === undefined ? null : <Alert variant="danger" isInline component="p" title={problem} />}
      {hosts.length === 0 ? (
        <p>{words.none}</p>
      ) : (
        <div className="mm-panel">
          <Table aria-label={words.table} variant="compact">
            <Thead>
              <Tr>
                <Th screenReaderText={columns.chosen} className="mm-narrow" />
                <Th>{columns.host}</Th>
                <Th>{columns.connection}</Th>
                <Th>{columns.eligible}</Th>
              </Tr>
            </Thead>
            <Tbody>
              {hosts.map((host) => (
                <HostChoice key={host.id} host={host} isChosen={chosen.includes(host.id)} choose={choose} />
              ))}
            </Tbody>
          </Table>
        </div>
      )}
      <div>
        <DialogButton text={words.add} icon={<PlusCircleIcon />}>
          {(close) => <AddHostDialog close={close} added={(id) => choose(id, true)} />}
        </DialogButton>
      </div>
    </StepFrame>
  );
}

interface HostChoiceProps {
  host: HostIdentity;
  isChosen: boolean;
  choose: (id: string, yes: boolean) => void;
}

function HostChoice({ host, isChosen, choose }: HostChoiceProps) {
  const cluster = useConsole(selectClusters).find(({ hosts }) =>
    hosts.some((row) => row.host?.id === host.id),
  );
  const status = hostStatus(host, null);
  const bareEmbedded = useConsole(({ embedded }) => embedded?.bare === true);
  const reason = refusal(host, cluster ?? null, bareEmbedded);
  return (
    <Tr>
      <Td>
        <Checkbox
          aria-label={words.choose(host.name)}
          isChecked={isChosen}
          // A selected host can always be deselected.
          isDisabled={reason !== null && !isChosen}
          onChange={(checked) => choose(host.id, checked)}
        />
      </Td>
      <Td dataLabel={columns.host}>
        {host.name} {host.embedded ? <EmbeddedLabel /> : null}
        {host.address === host.name ? null : <div className="mm-dim">{host.address}</div>}
      </Td>
      <Td dataLabel={columns.connection}>
        <Status tone={status.tone}>{status.word}</Status>
      </Td>
      <Td dataLabel={columns.eligible}>
        {reason !== null ? (
          <Status tone={isChosen ? 'error' : 'off'}>{words.notEligible(reason)}</Status>
        ) : cluster === undefined || canGrow(cluster) ? (
          <Status tone="ok">{words.eligible}</Status>
        ) : (
          <Status tone="info">{words.eligibleAgain(cluster.name)}</Status>
        )}
      </Td>
    </Tr>
  );
}
