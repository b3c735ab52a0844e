import { Button, Form, FormGroup } from '@patternfly/react-core';
import { MinusCircleIcon, PlusCircleIcon } from '@patternfly/react-icons';
import { CellInput } from '../../../components/fields/CellInput.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useDeploy, useEditDraft } from '../DeployContext.tsx';
import { commonDevices } from '../defaults/devices.ts';
import { withSharedFolders } from '../defaults/withDefaults.ts';
import { type DeployDraft, touch } from '../draft/draft.ts';
import { fieldNames } from '../draft/toSpec.ts';
import { texts } from '../texts/index.ts';
import { DeviceSelect } from './DeviceSelect.tsx';
import { StepFrame } from './StepFrame.tsx';

const words = texts.storage;

type Problems = Record<string, string>;

export function StorageStep({ problems }: { problems: Problems }) {
  const draft = useDeploy((state) => state.draft);
  const edit = useEditDraft();

  return (
    <StepFrame title={words.title} intro={words.intro}>
      <Form onSubmit={(event) => event.preventDefault()} className="mm-form">
        <FormGroup label={words.sharedFolders} role="group">
          <SharedFolders draft={draft} problems={problems} />
        </FormGroup>
        <RadioGroup label={words.quorumDisks}>
          {(['device', 'image', 'copies'] as const).map((kind) => (
            <Radio
              key={kind}
              {...words.kinds[kind]}
              isChecked={draft.quorumDisks === kind}
              onChange={() => edit((before) => touch({ ...before, quorumDisks: kind }, 'quorumDisks'))}
            />
          ))}
        </RadioGroup>
        {draft.quorumDisks === 'device' ? (
          <QuorumDevices draft={draft} problems={problems} />
        ) : draft.quorumDisks === 'copies' ? null : (
          <>
            <TextField
              label={words.imageFolder}
              isRequired
              value={draft.imageFolder}
              problem={problems.imageFolder}
              suggestions={draft.sharedFolders.filter((folder) => folder !== '')}
              onChange={(imageFolder) => edit((before) => touch({ ...before, imageFolder }, 'quorumDisks'))}
            />
            <TextField
              label={words.imageSize}
              isRequired
              value={draft.imageSizeMiB}
              problem={problems.imageSizeMiB}
              onChange={(imageSizeMiB) => edit((before) => touch({ ...before, imageSizeMiB }, 'quorumDisks'))}
            />
          </>
        )}
      </Form>
    </StepFrame>
  );
}

function SharedFolders({ draft, problems }: { draft: DeployDraft; problems: Problems }) {
  const known = useDeploy((state) => state.sharedFolders).map(({ path }) => path);
  const edit = useEditDraft();
  const facts = useDeploy((state) => state.facts);
  const set = (sharedFolders: string[]) =>
    edit((before) =>
      withSharedFolders(
        before,
        sharedFolders,
        before.hostIds.flatMap((id) => facts[id] ?? []),
      ),
    );
  return (
    <div className="mm-stack">
      {draft.sharedFolders.map((folder, index) => (
        // The lines have no identity other than their position.
        // oxlint-disable-next-line react/no-array-index-key
        <div key={index} className="mm-line">
          <div className="mm-grow">
            <CellInput
              label={words.sharedFolder(index + 1)}
              value={folder}
              problem={problems[fieldNames.sharedFolder(index)]}
              suggestions={known}
              onChange={(value) => set(draft.sharedFolders.with(index, value))}
            />
          </div>
          <Button
            variant="plain"
            icon={<MinusCircleIcon />}
            aria-label={words.removeFolder(index + 1)}
            onClick={() => set(draft.sharedFolders.toSpliced(index, 1))}
          />
        </div>
      ))}
      {known.length === 0 ? <p className="mm-dim">{words.noneFound}</p> : null}
      {problems.sharedFolders === undefined ? null : (
        <div className="mm-field-problem">{problems.sharedFolders}</div>
      )}
      <div>
        <Button
          variant="secondary"
          size="sm"
          icon={<PlusCircleIcon />}
          onClick={() => set([...draft.sharedFolders, ''])}
        >
          {words.addFolder}
        </Button>
      </div>
    </div>
  );
}

function QuorumDevices({ draft, problems }: { draft: DeployDraft; problems: Problems }) {
  const facts = useDeploy((state) => state.facts);
  const edit = useEditDraft();
  const devices = commonDevices(draft.hostIds.flatMap((id) => facts[id] ?? []));
  return (
    <FormGroup label={words.devices} role="group">
      <table className="mm-fields-table">
        <tbody>
          {draft.hostIds.map((id) => {
            const name = draft.nodeNames[id] ?? id;
            return (
              <tr key={id}>
                <th scope="row">{name}</th>
                <td className="mm-grow">
                  <DeviceSelect
                    label={words.quorumDiskOf(name)}
                    value={draft.quorumDevices[id] ?? ''}
                    devices={devices}
                    problem={problems[fieldNames.quorumDevice(id)]}
                    onChange={(path) =>
                      edit((before) =>
                        touch(
                          { ...before, quorumDevices: { ...before.quorumDevices, [id]: path } },
                          'quorumDisks',
                        ),
                      )
                    }
                  />
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </FormGroup>
  );
}
