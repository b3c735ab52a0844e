import { listed } from '../../../contract/listed.ts';

export const confirmOff = {
  open: (host: string) => `Confirm that ${host} is off…`,
  title: (host: string) => `Is ${host} definitely powered off?`,
  expected: 'the name of the host',
  startAll: (host: string) => `${host} is off: start all VMs`,
  startElsewhere: (host: string) => `${host} is off: start its VMs elsewhere`,
  onlyConfirm: (host: string) => `${host} is off`,
  thenConfirm: (hosts: readonly string[]) =>
    `No VM starts until you have confirmed the same for ${listed(hosts)}.`,
  lastToConfirm: (host: string) =>
    `${host} is the last host to be confirmed. The rest then starts its own VMs, and those of the missing hosts.`,
  toConfirm: (left: readonly string[], done: readonly string[]) =>
    `${done.length === 0 ? '' : `Confirmed to be off: ${listed(done)}. `}Still to be confirmed: ${listed(left)}.`,
  answering: (hosts: readonly string[]) =>
    `Minime still reaches ${listed(hosts)}, so it takes no confirmation. Repair the heartbeat network instead.`,
  allStart: (host: string) =>
    `The other host stops waiting for ${host}. It starts its own VMs and those of ${host}.`,
  elsewhere: (host: string) =>
    `The cluster takes your word for it and starts the VMs of ${host} on other hosts.`,
  esxi: (host: string) =>
    `Minime takes your word for it. It then also starts those VMs of ${host} that no lock guards: VMs of Workstation, VMs whose disks have none, and those that start from a replica or on KVM.`,
  losses: (vms: string) => `On KVM, these lose what they wrote since their last restore point: ${vms}.`,
  danger: (host: string) =>
    `If ${host} still runs, the same VM runs twice, and both write to the same disk. That destroys it.`,
  makeSure: [
    'No answer is not proof: its network may be down while its VMs keep running.',
    'Power it off at its management board or its power strip, or pull its power cord.',
    'Look at it, or ask someone standing in front of it. Then leave it off until the failover has finished.',
  ],
};
