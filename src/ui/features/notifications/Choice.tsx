import { SelectField } from '../../components/fields/SelectField.tsx';

interface ChoiceProps<T extends string> {
  label: string;
  value: T;
  options: readonly T[];
  names: Record<T, string>;
  onChange: (value: T) => void;
}

export function Choice<T extends string>({ label, value, options, names, onChange }: ChoiceProps<T>) {
  return (
    <SelectField
      label={label}
      value={value}
      options={options.map((option) => [option, names[option]])}
      onChange={(chosen) => onChange(options.find((option) => option === chosen) ?? value)}
    />
  );
}
