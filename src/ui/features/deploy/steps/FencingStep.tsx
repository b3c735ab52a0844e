import { Button, Form, FormGroup } from '@patternfly/react-core';
import { MinusCircleIcon, PlusCircleIcon } from '@patternfly/react-icons';
import { CellInput } from '../../../components/fields/CellInput.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useDeploy, useEditDraft } from '../DeployContext.tsx';
import { commonDevices } from '../defaults/devices.ts';
import { commonWatchdogs } from '../defaults/withDefaults.ts';
import { type DeployDraft, touch } from '../draft/draft.ts';
import { fieldNames } from '../draft/toSpec.ts';
import { texts } from '../texts/index.ts';
import { AgentForm } from './AgentForm.tsx';
import { DeviceSelect } from './DeviceSelect.tsx';
import { StepFrame } from './StepFrame.tsx';
import { WitnessFields } from './WitnessFields.tsx';

type Problems = Record<string, string>;

const words = texts.fencing;

const methods = ['sbd-disk', 'sbd-watchdog', 'agent', 'manual'] as const;

export function FencingStep({ problems }: { problems: Problems }) {
  return (
    <StepFrame title={words.title} intro={words.intro}>
      <Form onSubmit={(event) => event.preventDefault()} className="mm-form">
        <FencingFields problems={problems} />
      </Form>
    </StepFrame>
  );
}

/** The witness and the way of fencing, for a new cluster or a running one. */
export function FencingFields({ problems }: { problems: Problems }) {
  const draft = useDeploy((state) => state.draft);
  const edit = useEditDraft();
  const change = (more: Partial<DeployDraft>) => edit((before) => touch({ ...before, ...more }, 'fencing'));
  return (
    <>
      {draft.hostIds.length === 2 ? (
        <WitnessFields draft={draft} problem={problems.witness} change={change} />
      ) : null}
      <RadioGroup label={words.method}>
        {methods.map((method) => (
          <Radio
            key={method}
            {...words.methods[method]}
            isChecked={draft.fencing === method}
            onChange={() => change({ fencing: method })}
          />
        ))}
      </RadioGroup>
      {draft.fencing === 'sbd-disk' ? (
        <PoisonPillDisks draft={draft} problems={problems} change={change} />
      ) : null}
      {draft.fencing === 'agent' ? (
        <AgentForm problems={problems} />
      ) : draft.fencing === 'manual' ? null : (
        <>
          <Watchdog draft={draft} problem={problems.watchdog} change={change} />
          <TextField
            label={words.watchdogTimeout}
            value={draft.watchdogS}
            problem={problems.watchdogS}
            help={words.watchdogTimeoutHelp}
            onChange={(watchdogS) => change({ watchdogS })}
          />
        </>
      )}
    </>
  );
}

type Change = (more: Partial<DeployDraft>) => void;

const DISKS = 3;

function PoisonPillDisks({
  draft,
  problems,
  change,
}: {
  draft: DeployDraft;
  problems: Problems;
  change: Change;
}) {
  const facts = useDeploy((state) => state.facts);
  const devices = commonDevices(draft.hostIds.flatMap((id) => facts[id] ?? []));
  const disks = draft.poisonPillDisks;
  return (
    <FormGroup label={words.disks} role="group">
      <div className="mm-stack">
        {disks.map((path, index) => (
          // The lines have no identity other than their position.
          // oxlint-disable-next-line react/no-array-index-key
          <div key={index} className="mm-line">
            <div className="mm-grow">
              <DeviceSelect
                label={words.disk(index + 1)}
                value={path}
                devices={devices}
                problem={problems[fieldNames.poisonPillDisk(index)]}
                onChange={(value) => change({ poisonPillDisks: disks.with(index, value) })}
              />
            </div>
            {disks.length > 1 ? (
              <Button
                variant="plain"
                icon={<MinusCircleIcon />}
                aria-label={words.removeDisk(index + 1)}
                onClick={() => change({ poisonPillDisks: disks.toSpliced(index, 1) })}
              />
            ) : null}
          </div>
        ))}
        {disks.length < DISKS ? (
          <div>
            <Button
              variant="secondary"
              size="sm"
              icon={<PlusCircleIcon />}
              onClick={() => change({ poisonPillDisks: [...disks, ''] })}
            >
              {words.addDisk}
            </Button>
          </div>
        ) : null}
      </div>
    </FormGroup>
  );
}

function Watchdog({
  draft,
  problem,
  change,
}: {
  draft: DeployDraft;
  problem: string | undefined;
  change: Change;
}) {
  const facts = useDeploy((state) => state.facts);
  const watchdogs = commonWatchdogs(draft.hostIds.flatMap((id) => facts[id] ?? []));
  const optional = draft.fencing === 'sbd-disk';
  return (
    <FormGroup label={words.watchdog} role="group">
      <CellInput
        label={words.watchdog}
        value={draft.watchdog}
        problem={problem}
        placeholder={optional ? words.noWatchdog : '/dev/watchdog'}
        suggestions={watchdogs}
        onChange={(watchdog) => change({ watchdog })}
      />
      <p className="mm-dim">
        {watchdogs.length === 0 ? words.noneEverywhere : null}{' '}
        {optional ? words.watchdogOptional : words.watchdogNeeded}
      </p>
    </FormGroup>
  );
}
