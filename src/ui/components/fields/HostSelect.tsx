import { SelectField } from './SelectField.tsx';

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
  // Otherwise the field would show another host than the selected one once that is no longer offered.
  const all = value === '' || hosts.includes(value) ? hosts : [...hosts, value];
  return (
    <SelectField
      label={label}
      value={value}
      options={none === undefined ? all : [['', none], ...all]}
      onChange={onChange}
    />
  );
}
