import { FormGroup, FormHelperText, HelperText, HelperTextItem, TextInput } from '@patternfly/react-core';
import { useId } from 'react';

interface TextFieldProps {
  label: string;
  value: string;
  problem?: string | undefined;
  help?: string;
  type?: 'text' | 'password';
  isRequired?: boolean;
  suggestions?: readonly string[] | undefined;
  onChange: (value: string) => void;
  onBlur?: () => void;
}

/** A labelled text field with its help text, or its error in the same place. */
export function TextField({
  label,
  value,
  problem,
  help,
  type = 'text',
  isRequired = false,
  suggestions,
  onChange,
  onBlur,
}: TextFieldProps) {
  const id = useId();
  const helpId = `${id}-help`;
  return (
    <FormGroup label={label} isRequired={isRequired} fieldId={id}>
      <TextInput
        id={id}
        type={type}
        value={value}
        isRequired={isRequired}
        onChange={(_event, text) => onChange(text)}
        onBlur={() => onBlur?.()}
        validated={problem === undefined ? 'default' : 'error'}
        {...(problem === undefined && help === undefined ? {} : { 'aria-describedby': helpId })}
        autoComplete="off"
        spellCheck="false"
        list={suggestions && `${id}-list`}
      />
      {suggestions && <Suggestions id={`${id}-list`} values={suggestions} />}
      {problem === undefined && help === undefined ? null : (
        <FormHelperText>
          <HelperText id={helpId}>
            <HelperTextItem variant={problem === undefined ? 'default' : 'error'}>
              {problem ?? help}
            </HelperTextItem>
          </HelperText>
        </FormHelperText>
      )}
    </FormGroup>
  );
}

export const Suggestions = ({ id, values }: { id: string; values: readonly string[] }) => (
  <datalist id={id}>
    {values.map((value) => (
      <option key={value}>{value}</option>
    ))}
  </datalist>
);
