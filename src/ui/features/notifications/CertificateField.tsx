import { FormGroup, FormHelperText, HelperText, HelperTextItem, TextArea } from '@patternfly/react-core';
import { useId } from 'react';
import { texts } from './texts.ts';

interface CertificateFieldProps {
  label: string;
  value: string;
  problem: string | undefined;
  onChange: (value: string) => void;
}

export function CertificateField({ label, value, problem, onChange }: CertificateFieldProps) {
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
          <HelperTextItem variant={state}>{problem ?? texts.smtp.certificateHelp}</HelperTextItem>
        </HelperText>
      </FormHelperText>
    </FormGroup>
  );
}
