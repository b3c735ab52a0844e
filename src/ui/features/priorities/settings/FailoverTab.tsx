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

export function FailoverTab({ settings, readOnly, change }: FailoverTabProps) {
  const set = (part: Partial<FailoverSettings>) => change({ kind: 'set-failover', settings: part });
  return (
    <Form className="mm-prio-tab mm-form" isHorizontal={false} onSubmit={(event) => event.preventDefault()}>
      <FormGroup label={words.startsPerHost} fieldId="starts-per-host">
        <NumberField
          label={words.startsPerHost}
          value={settings.startsPerHost}
          min={1}
          max={32}
          isDisabled={readOnly}
          onChange={(startsPerHost) => set({ startsPerHost })}
        />
      </FormGroup>
      <FormGroup label={words.startTimeout} fieldId="start-timeout">
        <NumberField
          label={words.startTimeoutS}
          value={settings.startTimeoutS}
          min={5}
          max={3600}
          unit={words.seconds}
          isDisabled={readOnly}
          onChange={(startTimeoutS) => set({ startTimeoutS })}
        />
      </FormGroup>
      <FormGroup label={words.restarts} fieldId="restarts-per-hour">
        <NumberField
          label={words.restartsPerHour}
          value={settings.restartsPerHour}
          min={0}
          max={10}
          unit={words.times}
          isDisabled={readOnly}
          onChange={(restartsPerHour) => set({ restartsPerHour })}
        />
      </FormGroup>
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
