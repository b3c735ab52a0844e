import { Form, FormGroup } from '@patternfly/react-core';
import type { FailoverSettings } from '../../../../contract/cluster/policy.ts';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import type { Change } from '../model/change.ts';
import { texts } from '../texts/settings.ts';

const words = texts.failover;

interface FailoverTabProps {
  settings: FailoverSettings;
  readOnly: boolean;
  change: (change: Change) => void;
}

const numbers = [
  { name: 'startsPerHost', title: words.startsPerHost, min: 1, max: 32 },
  { name: 'startTimeoutS', title: words.startTimeout, min: 5, max: 3600, unit: words.seconds },
  { name: 'restartsPerHour', title: words.restarts, min: 0, max: 10, unit: words.times },
] as const;

export function FailoverTab({ settings, readOnly, change }: FailoverTabProps) {
  const set = (part: Partial<FailoverSettings>) => change({ kind: 'set-failover', settings: part });
  return (
    <Form className="mm-prio-tab mm-form" isHorizontal={false} onSubmit={(event) => event.preventDefault()}>
      {numbers.map(({ name, title, ...range }) => (
        <FormGroup key={name} label={title} fieldId={name}>
          <NumberField
            {...range}
            label={words[name]}
            value={settings[name]}
            isDisabled={readOnly}
            onChange={(value) => set({ [name]: value })}
          />
        </FormGroup>
      ))}
      <RadioGroup label={words.hostShutdown}>
        {(['restart-elsewhere', 'migrate', 'leave'] as const).map((way) => (
          <Radio
            key={way}
            {...words.shutdownOptions[way]}
            isDisabled={readOnly}
            isChecked={settings.hostShutdown === way}
            onChange={() => set({ hostShutdown: way })}
          />
        ))}
      </RadioGroup>
      <RadioGroup label={words.failback}>
        {(['manual', 'automatic'] as const).map((way) => (
          <Radio
            key={way}
            label={words.failbackWays[way]}
            isDisabled={readOnly}
            isChecked={settings.failback === way}
            onChange={() => set({ failback: way })}
          />
        ))}
      </RadioGroup>
    </Form>
  );
}
