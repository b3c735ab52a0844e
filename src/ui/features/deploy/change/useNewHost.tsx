import { Button } from '@patternfly/react-core';
import { PlusCircleIcon } from '@patternfly/react-icons';
import { type ReactNode, useRef, useState } from 'react';
import type { NewHost } from '../../../../contract/deployment/change.ts';
import type { DeploymentSpec, HostFacts } from '../../../../contract/deployment/deployment.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { selectFreeHosts } from '../../../../health/site/clusters.ts';
import { selectHosts } from '../../../../health/site/hosts.ts';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { MemberFields } from '../cluster/MemberFields.tsx';
import { memberProblems } from '../cluster/memberProblems.ts';
import { type NewMember, proposeMember } from '../defaults/newMember.ts';
import { refusal } from '../draft/eligibility.ts';
import { texts } from '../texts/index.ts';

const words = texts.newHost;

interface NewHostOptions {
  leaving: readonly string[];
  showsProblems: boolean;
  connectAnother: () => void;
}

/** The fields of a host that joins: its name and addresses, its quorum disk and its fence parameters. */
export function useNewHost(
  spec: DeploymentSpec,
  { leaving, showsProblems, connectAnother }: NewHostOptions,
): { fields: ReactNode; add: NewHost | undefined; isValid: boolean } {
  const call = useCall();
  const [hostId, setHostId] = useState('');
  const [free, all] = [useConsole(selectFreeHosts), useConsole(selectHosts)];
  const staying = spec.hosts.filter(({ nodeName }) => !leaving.includes(nodeName));
  // A member that was reinstalled may be its own successor.
  const reinstalled = spec.hosts
    .flatMap((host) => (staying.includes(host) ? [] : (all[host.hostId] ?? [])))
    .filter((host) => !free.includes(host) && host.connection.state !== 'online');
  // The selected host stays while its connection is interrupted: the field would show another one.
  const candidates = [...reinstalled, ...free].filter(
    (host) => host.id === hostId || refusal(host, null, false) === null,
  );
  const [facts, setFacts] = useState<HostFacts | null>(null);
  const [member, setMember] = useState<NewMember | null>(null);
  const [fence, setFence] = useState<Record<string, string>>({});
  const names = staying.map(({ nodeName }) => nodeName);
  const problems = member === null ? {} : memberProblems(member, names);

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
    if (told === undefined) throw new MinimeError(errors[0] ?? { kind: 'internal', message: words.noAnswer });
    setFacts(told);
    setMember(proposeMember(spec, told, leaving));
  });
  const [other = spec.hosts[0]] = staying;
  const fields = (
    <>
      <SelectField
        label={words.host}
        value={hostId}
        options={[
          ['', candidates.length === 0 ? words.noneFree : words.choose],
          ...candidates.map((host) => [host.id, host.name] as const),
        ]}
        onChange={(chosen) => void choose.run(chosen)}
      >
        <Button variant="link" isInline icon={<PlusCircleIcon />} onClick={connectAnother}>
          {words.connectAnother}
        </Button>
      </SelectField>
      {choose.pending ? <p role="status">{words.asking}</p> : null}
      <ErrorNotice
        error={choose.error}
        retry={{ label: words.askAgain, run: () => void choose.run(hostId) }}
      />
      {member === null || facts === null || other === undefined ? null : (
        <MemberFields
          {...{ other, facts, member, fence }}
          fencing={spec.fencing}
          problems={showsProblems ? problems : {}}
          onChange={setMember}
          onFenceChange={setFence}
        />
      )}
    </>
  );
  const add = member === null ? undefined : newHostOf(hostId, member, fence);
  return { fields, add, isValid: Object.keys(problems).length === 0 };
}

function newHostOf(hostId: string, member: NewMember, fence: Record<string, string>): NewHost {
  const given = Object.fromEntries(Object.entries(fence).filter(([, value]) => value !== ''));
  return {
    host: {
      hostId,
      nodeName: member.nodeName.trim(),
      linkAddresses: member.linkAddresses.map((text) => text.trim()),
    },
    ...(member.quorumDiskDevice === null ? {} : { quorumDiskDevice: member.quorumDiskDevice.trim() }),
    ...(Object.keys(given).length === 0 ? {} : { fenceParameters: given }),
  };
}
