import { FormGroup, Radio } from '@patternfly/react-core';
import { useId } from 'react';
import type { RestoreStart } from '../../../../contract/backups/backupWork.ts';
import { texts } from '../texts/index.ts';

const words = texts.start;

const starts: RestoreStart[] = ['when-complete', 'at-once', 'no'];

interface StartChoiceProps {
  value: RestoreStart;
  /** True if the VM is rolled back: it keeps running until its disks are restored. */
  keepsRunning: boolean;
  /** The VM of which this one is a copy, if both can run at the same time. */
  besides?: string;
  /** No VM runs from a vault. */
  isFromVault: boolean;
  onChange: (value: RestoreStart) => void;
}

/** When a restored VM starts. */
export function StartChoice({ value, keepsRunning, besides, isFromVault, onChange }: StartChoiceProps) {
  const id = useId();
  return (
    <FormGroup role="radiogroup" className="mm-kinds" label={words.title} fieldId={id}>
      {starts
        .filter((start) => !isFromVault || start !== 'at-once')
        .map((start) => (
          <Radio
            key={start}
            id={`${id}-${start}`}
            name={id}
            label={words.choices[start].label}
            description={words.choices[start].description(keepsRunning, besides)}
            isChecked={value === start}
            onChange={() => onChange(start)}
          />
        ))}
    </FormGroup>
  );
}
