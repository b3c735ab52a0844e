import { Alert, FormGroup } from '@patternfly/react-core';
import { useId } from 'react';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import { VmPicker } from '../../vm-picker/VmPicker.tsx';
import { dayName, scheduleWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import { DiskPicker } from './DiskPicker.tsx';
import { allDays, type JobForm, type JobProblems } from './jobForm.ts';
import type { LastPoints } from './leftOutDisks.ts';

const words = texts.job;
const choices: JobForm['choice'][] = ['all', 'only', 'named'];

export interface JobFieldsProps {
  form: JobForm;
  problems: JobProblems;
  change: (part: Partial<JobForm>) => void;
  vms: BackupVms;
  /** These show which storage of a VM no backup can read. */
  points?: LastPoints;
  isToVault?: boolean;
}

const rhythms = Object.entries(words.rhythms).map(([perDay, label]) => [Number(perDay), label] as const);

/** Which VMs are backed up, when, and how long their restore points are kept. */
export function JobFields({ form, problems, change, vms, points = [], isToVault = false }: JobFieldsProps) {
  return (
    <>
      <VmsFields form={form} problems={problems} change={change} vms={vms} />
      {form.from === '' ? (
        <>
          <DiskPicker
            form={form}
            vms={vms}
            points={points}
            problem={problems.exclude}
            onChange={(exclude) => change({ exclude })}
          />
          <Checkbox
            label={words.freeze}
            description={words.freezeHelp}
            isChecked={form.freeze !== false}
            onChange={(freeze) => change({ freeze })}
          />
          <Checkbox
            label={words.trackInMemory}
            description={words.trackInMemoryHelp}
            isChecked={form.trackInMemory !== false}
            onChange={(trackInMemory) => change({ trackInMemory })}
          />
        </>
      ) : null}
      <WhenFields form={form} problems={problems} change={change} isToVault={isToVault} />
      {isToVault ? (
        <p className="mm-dim">{texts.vaults.byDates}</p>
      ) : (
        <RetentionFields value={form.retention} onChange={(retention) => change({ retention })} />
      )}
      <FormGroup label={words.speed} role="group" fieldId="limit">
        <NumberField
          label={words.limit}
          unit={words.limitUnit}
          value={form.limit}
          min={0}
          max={100_000}
          onChange={(limit) => change({ limit })}
        />
      </FormGroup>
      <SelectField<string>
        label={words.check}
        value={form.verify}
        options={Object.entries(isToVault ? texts.vaults.checks : words.checks)}
        onChange={(value) => change({ verify: value as JobForm['verify'] })}
      />
    </>
  );
}

function VmsFields({ form, problems, change, vms }: JobFieldsProps) {
  const matched = vms.rows
    .filter((vm) => isChosen({ kind: 'named', pattern: form.pattern }, vm))
    .map(({ name }) => name);
  return (
    <>
      <RadioGroup label={words.which}>
        {choices.map((choice) => (
          <Radio
            key={choice}
            {...words.choices[choice]}
            isChecked={form.choice === choice}
            onChange={() => change({ choice })}
          />
        ))}
      </RadioGroup>
      {form.choice === 'all' ? (
        <VmPicker
          key="except"
          label={words.exclude}
          vms={vms}
          chosen={form.except}
          onChange={(except) => change({ except })}
        />
      ) : null}
      {form.choice === 'only' ? (
        <VmPicker
          key="only"
          label={words.backUp}
          vms={vms}
          chosen={form.only}
          onChange={(only) => change({ only })}
        />
      ) : null}
      {form.choice === 'named' ? (
        <TextField
          label={words.names}
          isRequired
          value={form.pattern}
          problem={problems.vms}
          help={`${words.namesHelp} ${form.pattern.trim() === '' ? '' : words.matched(matched)}`}
          onChange={(pattern) => change({ pattern })}
        />
      ) : problems.vms === undefined ? null : (
        <div role="status" className="mm-field-problem">
          {problems.vms}
        </div>
      )}
    </>
  );
}

export function WhenFields({ form, problems, change, isToVault = false }: Omit<JobFieldsProps, 'vms'>) {
  const id = useId();
  const { perDay, times, days } = form;
  const own = [perDay ?? 0, scheduleWord({ days, times })] as const;
  return (
    <>
      <SelectField
        label={words.howOften}
        value={perDay ?? 0}
        options={rhythms.some(([each]) => each === perDay) ? rhythms : [...rhythms, own]}
        onChange={(value) => change({ perDay: value || null })}
      />
      {perDay === null ? null : (
        <TextField
          label={perDay === 1 ? words.at : words.startingAt}
          isRequired
          value={form.firstAt}
          problem={problems.firstAt}
          help={words.atHelp}
          onChange={(firstAt) => change({ firstAt })}
        />
      )}
      <TextField
        label={isToVault ? texts.vaults.pauseAt : words.latestStart}
        value={form.until}
        problem={problems.until}
        help={isToVault ? texts.vaults.pauseHelp : words.latestStartHelp}
        onChange={(until) => change({ until })}
      />
      <FormGroup role="group" label={words.on} fieldId={`${id}-days`}>
        <div className="mm-backup-days">
          {allDays.map((day) => (
            <Checkbox
              key={day}
              label={dayName(day)}
              isChecked={days.includes(day)}
              onChange={(checked) =>
                change({ days: allDays.filter((each) => (each === day ? checked : days.includes(each))) })
              }
            />
          ))}
        </div>
        {problems.days === undefined ? null : (
          <div role="status" className="mm-field-problem">
            {problems.days}
          </div>
        )}
      </FormGroup>
    </>
  );
}

const kept: { part: keyof Retention; most: number }[] = [
  { part: 'last', most: 1000 },
  { part: 'days', most: 1000 },
  { part: 'weeks', most: 1000 },
  { part: 'months', most: 1000 },
  { part: 'years', most: 100 },
];

function RetentionFields({ value, onChange }: { value: Retention; onChange: (value: Retention) => void }) {
  const id = useId();
  return (
    <FormGroup role="group" label={words.keep} fieldId="retention">
      <div className="mm-backup-kept">
        {kept.map(({ part, most }) => (
          <label key={part} htmlFor={`${id}-${part}`}>
            {words.kept[part]}
            <NumberField
              id={`${id}-${part}`}
              label={words.keepPart(words.kept[part])}
              value={value[part]}
              min={0}
              max={most}
              onChange={(number) => onChange({ ...value, [part]: number })}
            />
          </label>
        ))}
      </div>
      <p className="mm-dim">{words.keepHelp}</p>
      {kept.every(({ part }) => value[part] <= 1) ? (
        <Alert variant="warning" isInline isPlain component="p" role="status" title={words.keepsOne} />
      ) : null}
    </FormGroup>
  );
}
