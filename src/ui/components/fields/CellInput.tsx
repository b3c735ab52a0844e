import { TextInput } from '@patternfly/react-core';
import { useId } from 'react';
import { Suggestions } from './TextField.tsx';

interface CellInputProps {
  label: string;
  value: string;
  problem?: string | undefined;
  onChange: (value: string) => void;
  type?: 'text' | 'password';
  placeholder?: string;
  /** Offered while typing. */
  suggestions?: string[];
}

/** A text field labelled by a table header or by text elsewhere. Its error is shown below it. */
export function CellInput({
  label,
  value,
  problem,
  onChange,
  type = 'text',
  placeholder,
  suggestions,
}: CellInputProps) {
  const id = useId();
  return (
    <>
      <TextInput
        aria-label={label}
        type={type}
        value={value}
        onChange={(_event, text) => onChange(text)}
        validated={problem === undefined ? 'default' : 'error'}
        autoComplete="off"
        spellCheck="false"
        {...(placeholder === undefined ? {} : { placeholder })}
        {...(problem === undefined ? {} : { 'aria-describedby': `${id}-problem` })}
        {...(suggestions === undefined ? {} : { list: `${id}-list` })}
      />
      {suggestions && <Suggestions id={`${id}-list`} values={suggestions} />}
      {problem === undefined ? null : (
        <div id={`${id}-problem`} className="mm-field-problem">
          {problem}
        </div>
      )}
    </>
  );
}
