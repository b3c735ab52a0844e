import { FormGroup } from '@patternfly/react-core';
import { useState } from 'react';
import type { DeploymentSpec, FenceAgent, HostFacts } from '../../../../contract/deployment/deployment.ts';
import { CellInput } from '../../../components/fields/CellInput.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useOnArrival } from '../../../components/useOnArrival.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { commonDevices } from '../defaults/devices.ts';
import type { NewMember } from '../defaults/newMember.ts';
import { DeviceSelect } from '../steps/DeviceSelect.tsx';
import { texts } from '../texts/index.ts';

const words = texts.newHost;

interface MemberFieldsProps {
  /** A host that stays, as an example. */
  other: DeploymentSpec['hosts'][number];
  fencing: DeploymentSpec['fencing'];
  facts: HostFacts;
  member: NewMember;
  problems: Record<string, string>;
  onChange: (member: NewMember) => void;
  fence: Record<string, string>;
  onFenceChange: (fence: Record<string, string>) => void;
}

export function MemberFields({
  other,
  fencing,
  facts,
  member,
  problems,
  onChange,
  fence,
  onFenceChange,
}: MemberFieldsProps) {
  const own = facts.addresses.map(({ address }) => address);
  return (
    <>
      <TextField
        label={words.nodeName}
        isRequired
        value={member.nodeName}
        problem={problems.nodeName}
        onChange={(nodeName) => onChange({ ...member, nodeName })}
      />
      <FormGroup label={words.addresses} role="group">
        <table className="mm-fields-table">
          <tbody>
            {other.linkAddresses.map((local, link) => (
              <tr key={local}>
                <th scope="row">
                  {words.link(link)} <span className="mm-dim">{words.example(other.nodeName, local)}</span>
                </th>
                <td>
                  <CellInput
                    label={words.addressOn(link)}
                    value={member.linkAddresses[link] ?? ''}
                    problem={problems[`link:${link}`]}
                    suggestions={own}
                    onChange={(address) =>
                      onChange({ ...member, linkAddresses: member.linkAddresses.with(link, address) })
                    }
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </FormGroup>
      {member.quorumDiskDevice === null ? null : (
        <FormGroup label={words.quorumDiskOfAll} role="group" isRequired>
          <DeviceSelect
            label={words.quorumDisk}
            value={member.quorumDiskDevice}
            devices={commonDevices([facts])}
            problem={problems.quorumDiskDevice}
            onChange={(quorumDiskDevice) => onChange({ ...member, quorumDiskDevice })}
          />
        </FormGroup>
      )}
      {fencing.method === 'agent' ? (
        <MemberFenceFields
          name={fencing.agent}
          hostId={other.hostId}
          values={fence}
          onChange={onFenceChange}
        />
      ) : null}
    </>
  );
}

interface MemberFenceFieldsProps {
  /** The fence agent, and a host that has it. */
  name: string;
  hostId: string;
  values: Record<string, string>;
  onChange: (values: Record<string, string>) => void;
}

/**
 * The parameters for fencing the new host. The cluster already knows those that are the same for all hosts.
 */
function MemberFenceFields({ name, hostId, values, onChange }: MemberFenceFieldsProps) {
  const call = useCall();
  const [agent, setAgent] = useState<FenceAgent | null>(null);
  const { run, error, pending } = useAction(async () => {
    setAgent(await call('deploy.fenceAgent', { hostId, agent: name }));
  });
  useOnArrival(() => void run());
  return (
    <FormGroup label={texts.newHost.fenceParameters(name)} role="group">
      {pending ? <p role="status">{texts.agent.reading}</p> : null}
      <ErrorNotice error={error} retry={{ label: texts.agent.tryAgain, run: () => void run() }} />
      {agent === null ? null : (
        <table className="mm-fields-table">
          <tbody>
            {agent.parameters.map((parameter) => (
              <tr key={parameter.name}>
                <th scope="row" title={parameter.description}>
                  {parameter.name}
                </th>
                <td>
                  <CellInput
                    label={parameter.name}
                    type={parameter.secret ? 'password' : 'text'}
                    value={values[parameter.name] ?? ''}
                    placeholder={texts.newHost.asOthers}
                    onChange={(value) => onChange({ ...values, [parameter.name]: value })}
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </FormGroup>
  );
}
