import { Form, FormGroup } from '@patternfly/react-core';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useDeploy, useEditDraft } from '../DeployContext.tsx';
import { type DeployDraft, touch } from '../draft/draft.ts';
import { texts } from '../texts/index.ts';
import { LinksTable } from './LinksTable.tsx';
import { SerialCables } from './SerialCables.tsx';
import { StepFrame } from './StepFrame.tsx';

const words = texts.network;

type Problems = Record<string, string>;

export function NetworkStep({ problems }: { problems: Problems }) {
  const draft = useDeploy((state) => state.draft);
  const edit = useEditDraft();
  return (
    <StepFrame title={words.title} intro={words.intro}>
      <Form onSubmit={(event) => event.preventDefault()} className="mm-form">
        <TextField
          label={words.clusterName}
          isRequired
          value={draft.clusterName}
          problem={problems.clusterName}
          onChange={(clusterName) => edit((before) => touch({ ...before, clusterName }, 'clusterName'))}
        />
        <FormGroup label={words.links} role="group">
          <LinksTable problems={problems} />
        </FormGroup>
        <SerialCables />
        <Transport draft={draft} problems={problems} />
        <TextField
          label={words.tokenTimeout}
          value={draft.tokenMs}
          problem={problems.tokenMs}
          help={words.tokenTimeoutHelp}
          onChange={(tokenMs) => edit((before) => ({ ...before, tokenMs }))}
        />
      </Form>
    </StepFrame>
  );
}

const transports = ['knet', 'udp-multicast', 'udp-broadcast'] as const;

function Transport({ draft, problems }: { draft: DeployDraft; problems: Problems }) {
  const edit = useEditDraft();
  return (
    <>
      <RadioGroup label={words.transport}>
        {transports.map((transport) => (
          <Radio
            key={transport}
            {...words.transports[transport]}
            isChecked={draft.transport === transport}
            onChange={() => edit((before) => ({ ...before, transport }))}
          />
        ))}
      </RadioGroup>
      {draft.transport === 'udp-multicast' ? (
        <TextField
          label={words.multicastAddress}
          value={draft.multicastAddress}
          problem={problems.multicastAddress}
          onChange={(multicastAddress) => edit((before) => ({ ...before, multicastAddress }))}
        />
      ) : null}
      {draft.transport === 'knet' ? null : (
        <TextField
          label={words.udpPort}
          value={draft.udpPort}
          problem={problems.udpPort}
          onChange={(udpPort) => edit((before) => ({ ...before, udpPort }))}
        />
      )}
    </>
  );
}
