import type { RestoreStart } from '../../../../contract/backups/restoreTarget.ts';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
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
  /** True if its disks may have gaps. */
  staysOff?: boolean;
  onChange: (value: RestoreStart) => void;
}

/** When a restored VM starts. */
export function StartChoice({
  value,
  keepsRunning,
  besides,
  isFromVault,
  staysOff = false,
  onChange,
}: StartChoiceProps) {
  return (
    <RadioGroup label={words.title}>
      {starts
        .filter((start) => !isFromVault || start !== 'at-once')
        .map((start) => (
          <Radio
            key={start}
            label={words.choices[start].label}
            description={words.choices[start].description(keepsRunning, besides)}
            isChecked={value === start}
            isDisabled={staysOff && start !== 'no'}
            onChange={() => onChange(start)}
          />
        ))}
    </RadioGroup>
  );
}
