import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { type ReactNode, useId } from 'react';

interface SelectFieldProps<T> {
  label: string;
  value: T;
  /** Each is a value with its label, or a value that is its own label. */
  options: readonly (NoInfer<T> | readonly [NoInfer<T>, string])[];
  onChange: (value: NoInfer<T>) => void;
  /** Shown below it. */
  children?: ReactNode;
}

export function SelectField<T extends string | number>(props: SelectFieldProps<T>) {
  const { label, value, onChange, children } = props;
  const id = useId();
  const options = props.options.map((each) =>
    typeof each === 'object' ? each : ([each, String(each)] as const),
  );
  const choose = (text: string) => onChange(options.find(([own]) => String(own) === text)?.[0] ?? value);
  return (
    <FormGroup label={label} fieldId={id}>
      <FormSelect id={id} value={value} onChange={(_event, text) => choose(text)}>
        {options.map(([own, text]) => (
          <FormSelectOption key={own} value={own} label={text} />
        ))}
      </FormSelect>
      {children}
    </FormGroup>
  );
}
