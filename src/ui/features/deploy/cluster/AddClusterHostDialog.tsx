import { Button } from '@patternfly/react-core';
import { PlusCircleIcon } from '@patternfly/react-icons';
import { useRef, useState } from 'react';
import type { HostFacts } from '../../../../contract/deployment/deployment.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { selectFreeHosts } from '../../../../health/site/clusters.ts';
import { type ClusterDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { navigate } from '../../../routes/useRoute.ts';
import { useConsole, useConsoleClient } from '../../../store/ConsoleContext.tsx';
import { AddHostDialog } from '../../host-connection/AddHostDialog.tsx';
import { type NewMember, proposeMember } from '../defaults/newMember.ts';
import { refusal } from '../draft/eligibility.ts';
import { texts } from '../texts/index.ts';
import { MemberFields } from './MemberFields.tsx';
import { memberProblems } from './memberProblems.ts';

const words = texts.newHost;

/**
 * Adds a host to a running cluster. Asks for the host, its name and addresses, its quorum disk and its fence
 * parameters.
 */
export function AddClusterHostDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const { store, call } = useConsoleClient();
  const [hostId, setHostId] = useState('');
  // The selected host stays while its connection is interrupted: the field would show another one.
  const candidates = useConsole(selectFreeHosts).filter(
    (host) => host.id === hostId || refusal(host, null, false) === null,
  );
  const [facts, setFacts] = useState<HostFacts | null>(null);
  const [member, setMember] = useState<NewMember | null>(null);
  const [fence, setFence] = useState<Record<string, string>>({});
  const [attempted, setAttempted] = useState(false);
  const [addingToConsole, setAddingToConsole] = useState(false);
  const problems = member === null ? {} : memberProblems(member, cluster);

  const latest = useRef('');
  const choose = useAction(async (chosen: string) => {
    latest.current = chosen;
    setHostId(chosen);
    setFacts(null);
    setMember(null);
    if (chosen === '') return;
    const { hosts, errors } = await call('deploy.facts', { hostIds: [chosen] });
    // A host that was selected before may answer last.
    if (latest.current !== chosen) return;
    const [told] = hosts;
    if (told === undefined) {
      throw new MinimeError(errors[0] ?? { kind: 'internal', message: words.noAnswer });
    }
    setFacts(told);
    setMember(proposeMember(cluster, told, store.getState().sections.quorumDisks));
  });
  const submit = async () => {
    setAttempted(true);
    if (member === null || Object.keys(problems).length > 0) return false;
    const given = Object.fromEntries(Object.entries(fence).filter(([, value]) => value !== ''));
    const { operationId } = await call('deploy.addHost', {
      clusterId,
      host: {
        hostId,
        nodeName: member.nodeName.trim(),
        linkAddresses: member.linkAddresses.map((text) => text.trim()),
      },
      ...(member.quorumDiskDevice === null ? {} : { quorumDiskDevice: member.quorumDiskDevice.trim() }),
      ...(Object.keys(given).length === 0 ? {} : { fenceParameters: given }),
    });
    navigate({ screen: 'activity', operationId });
    return true;
  };
  if (addingToConsole) return <AddHostDialog close={() => setAddingToConsole(false)} />;
  return (
    <FormDialog
      title={words.title(cluster.name)}
      description={words.intro}
      action={words.action(cluster.name)}
      size="medium"
      isDisabled={member === null}
      submit={submit}
      close={close}
    >
      <SelectField
        label={words.host}
        value={hostId}
        options={[
          ['', candidates.length === 0 ? words.noneFree : words.choose],
          ...candidates.map((host) => [host.id, host.name] as const),
        ]}
        onChange={(chosen) => void choose.run(chosen)}
      />
      <div>
        <Button variant="link" isInline icon={<PlusCircleIcon />} onClick={() => setAddingToConsole(true)}>
          {words.connectAnother}
        </Button>
      </div>
      {choose.pending ? <p role="status">{words.asking}</p> : null}
      <ErrorNotice
        error={choose.error}
        retry={{ label: words.askAgain, run: () => void choose.run(hostId) }}
      />
      {member === null || facts === null ? null : (
        <MemberFields
          cluster={cluster}
          facts={facts}
          member={member}
          problems={attempted ? problems : {}}
          onChange={setMember}
          fence={fence}
          onFenceChange={setFence}
        />
      )}
    </FormDialog>
  );
}
