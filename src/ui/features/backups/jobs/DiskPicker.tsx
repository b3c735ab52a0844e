import { FormGroup, SearchInput } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { texts as common } from '../../../components/texts.ts';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import { texts } from '../texts/index.ts';
import { type JobForm, vmsOf } from './jobForm.ts';
import { diskChoices, type Exclusion, keyOf, type LastPoints, withSlots } from './leftOutDisks.ts';

const words = texts.leftOutDisks;

/** A longer list gets a search. */
const fewDisks = 12;
/** At most this many disks are offered at once: the search narrows them down. */
const mostDisks = 60;

interface DiskPickerProps {
  form: JobForm;
  vms: BackupVms;
  points: LastPoints;
  problem: string | undefined;
  onChange: (exclude: Exclusion[]) => void;
}

/** Ticks the disks that a job leaves out. */
export function DiskPicker({ form, vms, points, problem, onChange }: DiskPickerProps) {
  const id = useId();
  const exclude = withSlots(form.exclude ?? [], vms.rows);
  const [stored] = useState(exclude);
  const [filter, setFilter] = useState('');
  const choices = diskChoices({ vms, chosen: vmsOf(form), points, stored, exclude });
  const found = choices.filter(({ label, detail = '' }) =>
    `${label} ${detail}`.toLowerCase().includes(filter.trim().toLowerCase()),
  );
  const ticked = new Set(exclude.map(keyOf));
  const tick = (entry: Exclusion, isTicked: boolean) =>
    onChange(isTicked ? [...exclude, entry] : exclude.filter((other) => keyOf(other) !== keyOf(entry)));
  return (
    <FormGroup role="group" label={common.picker.label(words.title, ticked.size)} fieldId={id}>
      <p className="mm-dim">{choices.length === 0 ? words.none : words.help}</p>
      {choices.length > fewDisks || filter !== '' ? (
        <SearchInput
          aria-label={words.find}
          placeholder={words.find}
          value={filter}
          onChange={(_event, value) => setFilter(value)}
          onClear={() => setFilter('')}
        />
      ) : null}
      {choices.length === 0 ? null : (
        <div
          className="mm-checks mm-checks-bounded mm-checks-wide"
          tabIndex={0}
          role="region"
          aria-label={common.scrollable(words.list)}
        >
          {found.slice(0, mostDisks).map(({ entry, label, detail, isImplied }) => (
            <Checkbox
              key={keyOf(entry)}
              label={label}
              description={detail}
              isChecked={isImplied || ticked.has(keyOf(entry))}
              isDisabled={isImplied}
              onChange={(isTicked) => tick(entry, isTicked)}
            />
          ))}
          {found.length > mostDisks ? (
            <span className="mm-dim">{common.picker.more(found.length - mostDisks)}</span>
          ) : null}
        </div>
      )}
      {problem === undefined ? null : (
        <div role="status" className="mm-field-problem">
          {problem}
        </div>
      )}
    </FormGroup>
  );
}
