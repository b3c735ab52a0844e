import { type CheckboxProps, Checkbox as NamedCheckbox } from '@patternfly/react-core';
import { useId } from 'react';

type Props = Omit<CheckboxProps, 'id' | 'ref' | 'onChange'> & { onChange: (isChecked: boolean) => void };

export const Checkbox = ({ onChange, ...props }: Props) => (
  <NamedCheckbox id={useId()} {...props} onChange={(_event, isChecked) => onChange(isChecked)} />
);
