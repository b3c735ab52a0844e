import { listed } from '../../../contract/listed.ts';

export const texts = {
  pause: {
    longer: 'Change the time…',
    complete: 'Pause again…',
    title: (cluster: string) => `Pause high availability in ${cluster}?`,
    action: 'Pause',
    meaning: [
      'No host is reset or fenced, whatever the network does. VMs keep running.',
      'Nothing fails over. If a host fails, its VMs stay down until you resume.',
      'Virtual IPs and backup disks of the cluster go down, and VMware hosts are not looked after.',
      'Settings cannot be changed. VMs cannot be migrated or started, not even by a host that boots.',
    ],
    waits: 'Minime first waits for failovers and migrations that are running. You can cancel until then.',
    minutes: 'Expected length, in minutes',
    minutesHelp: 'The pause does not end by itself. After this time it is an error, which stops the ping.',
    without: (host: string) => `${host} is off: pause without it`,
    withoutHelp: 'It is not connected. If it does run, it can still be reset.',
  },
  resume: {
    button: 'Resume…',
    again: 'Resume again, or without what is missing…',
    title: (cluster: string) => `Resume high availability in ${cluster}?`,
    action: 'Resume',
    meaning:
      'Minime checks that all hosts see each other, and only then lets them fence and fail over again. If they do not, the cluster stays paused, and Minime says why.',
    without: (host: string) => `Resume without ${host}`,
    withoutHelp: 'It is not connected. Its VMs fail over once it is fenced, or you confirm that it is off.',
    withoutWitness: 'Resume without the witness',
    withoutWitnessHelp:
      'Only if this cluster has a witness that cannot vote now. Until it is back, the failure of one host stops all VMs.',
  },
  panel: {
    title: 'High availability is paused',
    stopping: 'The site is shutting down',
    since: 'Since',
    by: (admin: string) => `, by ${admin}`,
    until: 'Meant to end',
    without: 'Without',
    off: (hosts: readonly string[]) => `${listed(hosts)}, which took no part`,
    hidden:
      'Heartbeat links, fencing, quorum disks and virtual IPs are shown again when the cluster engine runs.',
  },
  word: 'Paused',
  fact: 'High availability',
  factDetail: 'nothing fails over',
  nothingFailsOver: 'High availability is paused: no VM would restart.',
  noForecast: 'What if a host failed now?',
  readOnly: 'High availability is paused. You can change this again once it is resumed.',
  noDrill: 'A drill needs a cluster that fails over. Resume high availability on the Overview.',
};
