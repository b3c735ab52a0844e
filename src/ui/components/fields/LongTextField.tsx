import { FormGroup, FormHelperText, HelperText, HelperTextItem, TextArea } from '@patternfly/react-core';
import { useId } from 'react';

interface LongTextFieldProps {
  label: string;
  help: string;
  value: string;
  problem: string | undefined;
  onChange: (value: string) => void;
}

export function LongTextField({ label, help, value, problem, onChange }: LongTextFieldProps) {
  const id = useId();
  const state = problem === undefined ? 'default' : 'error';
  return (
    <FormGroup label={label} fieldId={id}>
      <TextArea
        id={id}
        aria-describedby={`${id}-help`}
        value={value}
        rows={2}
        resizeOrientation="vertical"
        spellCheck="false"
        validated={state}
        onChange={(_event, typed) => onChange(typed)}
      />
      <FormHelperText>
        <HelperText id={`${id}-help`}>
          <HelperTextItem variant={state}>{problem ?? help}</HelperTextItem>
        </HelperText>
      </FormHelperText>
    </FormGroup>
  );
}
