import { FormGroup, FormHelperText, HelperText, HelperTextItem, TextArea } from '@patternfly/react-core';
import { useId } from 'react';
import { setUp as words } from '../texts/hosts.ts';

interface FoldersFieldProps {
  value: string;
  problem: string | undefined;
  onChange: (value: string) => void;
}

/** The folders of a Workstation host, one on each line. */
export function FoldersField({ value, problem, onChange }: FoldersFieldProps) {
  const id = useId();
  const variant = problem === undefined ? 'default' : 'error';
  return (
    <FormGroup label={words.folders} fieldId={id} isRequired>
      <TextArea
        id={id}
        aria-describedby={`${id}-help`}
        value={value}
        rows={3}
        resizeOrientation="vertical"
        spellCheck="false"
        validated={variant}
        onChange={(_event, text) => onChange(text)}
      />
      <FormHelperText>
        <HelperText id={`${id}-help`}>
          <HelperTextItem variant={variant}>{problem ?? words.foldersHelp}</HelperTextItem>
        </HelperText>
      </FormHelperText>
    </FormGroup>
  );
}
