import type { Finding } from '../../contract/finding.ts';

/** For a host that is protected, or is about to be. Empty unless a vCenter manages it. */
export function vcenterWarnings(host: string, vcenter: string | undefined): Finding[] {
  if (vcenter === undefined) return [];
  return [
    {
      id: 'vmware-vcenter',
      severity: 'warning',
      host,
      title: `${host} is managed by the vCenter at ${vcenter}.`,
      cause:
        'Minime cannot see whether vSphere HA or DRS is on. If so, two systems restart and move the same VMs.',
      remedy: 'Switch HA and DRS off for this host, or do not protect it with Minime.',
    },
  ];
}
