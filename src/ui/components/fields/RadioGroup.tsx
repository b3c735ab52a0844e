import { FormGroup, Radio as NamedRadio, type RadioProps } from '@patternfly/react-core';
import { type ComponentProps, createContext, use, useId } from 'react';

const GroupName = createContext('');

export function RadioGroup(props: ComponentProps<typeof FormGroup>) {
  const id = useId();
  return (
    <GroupName value={id}>
      <FormGroup role="radiogroup" className="mm-kinds" fieldId={id} {...props} />
    </GroupName>
  );
}

export const Radio = (props: Omit<RadioProps, 'id' | 'name' | 'ref'>) => (
  <NamedRadio id={useId()} name={use(GroupName)} {...props} />
);
