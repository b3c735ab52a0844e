import { count } from '../../../../util/words.ts';

export const texts = {
  title: 'Hosts and their VMs',
  quorumDisks: 'A quorum disk holds the VM definitions of its host, and has no vote.',
  tileLegend: 'Each host has its number of VMs, its heartbeat links above it, and its quorum disk below it.',
  inMaintenance: 'In maintenance',
  named: (name: string, state: string) => `${name}, ${state}`,
  linkStates: { up: 'up', partial: 'partly down', down: 'down', unknown: 'unknown' },
  link: (link: number, state: string) => `Link ${link} ${state}`,
  disk: (state: string) => `Quorum disk ${state}`,
  diskFlawed: (flaw: string) => `has definitions: ${flaw}`,
  vmsOf: (host: string) => `VMs of ${host}`,
  vms: (vms: number) => count(vms, 'VM'),
  noVms: 'No VMs',
  moreVms: (vms: number) => `and ${vms} more`,
  witness: 'Witness',
  witnessStates: { ok: 'Gives its vote', error: 'Gives no vote', unknown: 'Not up to date' },
};
