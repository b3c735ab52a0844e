import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { type ReactNode, useId } from 'react';

interface SelectFieldProps {
  label: string;
  value: string;
  /** Each is a value with its label, or a value that is its own label. */
  options: readonly (string | readonly [string, string])[];
  onChange: (value: string) => void;
  /** Shown below it. */
  children?: ReactNode;
}

export function SelectField({ label, value, options, onChange, children }: SelectFieldProps) {
  const id = useId();
  return (
    <FormGroup label={label} fieldId={id}>
      <FormSelect id={id} value={value} onChange={(_event, chosen) => onChange(chosen)}>
        {options.map((option) => {
          const [own, text] = typeof option === 'string' ? [option, option] : option;
          return <FormSelectOption key={own} value={own} label={text} />;
        })}
      </FormSelect>
      {children}
    </FormGroup>
  );
}
