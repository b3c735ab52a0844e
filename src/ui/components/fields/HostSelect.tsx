import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useId } from 'react';

interface HostSelectProps {
  label: string;
  value: string;
  hosts: readonly string[];
  /** What choosing no host means. If absent, a host must be chosen. */
  none?: string;
  onChange: (host: string) => void;
}

/** Selects one host of a cluster. Empty for none. */
export function HostSelect({ label, value, hosts, none, onChange }: HostSelectProps) {
  const id = useId();
  // Otherwise the field would show another host than the selected one once that is no longer offered.
  const all = value === '' || hosts.includes(value) ? hosts : [...hosts, value];
  return (
    <FormGroup label={label} fieldId={id}>
      <FormSelect id={id} value={value} onChange={(_event, host) => onChange(host)}>
        {none === undefined ? null : <FormSelectOption value="" label={none} />}
        {all.map((host) => (
          <FormSelectOption key={host} value={host} label={host} />
        ))}
      </FormSelect>
    </FormGroup>
  );
}
