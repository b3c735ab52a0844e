import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useId } from 'react';

interface ChoiceProps<T extends string> {
  label: string;
  value: T;
  options: readonly T[];
  names: Record<T, string>;
  onChange: (value: T) => void;
}

export function Choice<T extends string>({ label, value, options, names, onChange }: ChoiceProps<T>) {
  const id = useId();
  return (
    <FormGroup label={label} fieldId={id}>
      <FormSelect
        id={id}
        value={value}
        onChange={(_event, chosen) => onChange(options.find((option) => option === chosen) ?? value)}
      >
        {options.map((option) => (
          <FormSelectOption key={option} value={option} label={names[option]} />
        ))}
      </FormSelect>
    </FormGroup>
  );
}
