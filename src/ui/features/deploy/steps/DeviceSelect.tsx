import { FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useState } from 'react';
import { formatBytes } from '../../../../util/words.ts';
import { CellInput } from '../../../components/fields/CellInput.tsx';
import type { CommonDevice } from '../defaults/devices.ts';
import { texts } from '../texts/index.ts';

const words = texts.device;

const OTHER = '(other)';

interface DeviceSelectProps {
  label: string;
  value: string;
  devices: CommonDevice[];
  problem?: string | undefined;
  onChange: (path: string) => void;
}

/** Selects a device that all hosts have, with its size and contents, or any other path. */
export function DeviceSelect({ label, value, devices, problem, onChange }: DeviceSelectProps) {
  const known = devices.some(({ path }) => path === value);
  const [typing, setTyping] = useState(value !== '' && !known);
  const change = (choice: string) => {
    setTyping(choice === OTHER);
    onChange(choice === OTHER ? '' : choice);
  };
  return (
    <div className="mm-device">
      <FormSelect
        aria-label={label}
        value={typing ? OTHER : value}
        validated={problem === undefined || typing ? 'default' : 'error'}
        onChange={(_event, choice) => change(choice)}
      >
        <FormSelectOption value="" label={words.choose} isPlaceholder />
        {devices.map((device) => (
          <FormSelectOption
            key={device.path}
            value={device.path}
            label={words.describe(device.path, formatBytes(device.size), device.content)}
          />
        ))}
        <FormSelectOption value={OTHER} label={words.other} />
      </FormSelect>
      {typing ? (
        <CellInput
          label={words.pathOf(label)}
          value={value}
          problem={problem}
          placeholder="/dev/disk/by-id/…"
          onChange={onChange}
        />
      ) : problem === undefined ? null : (
        <div className="mm-field-problem">{problem}</div>
      )}
    </div>
  );
}
