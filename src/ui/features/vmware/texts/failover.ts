import { count, firstOf } from '../../../../util/words.ts';

export const protect = {
  open: 'Protect…',
  change: 'Change protection…',
  summary: (on: number, all: number) =>
    on === 0
      ? 'Failover is off for VMware hosts'
      : `Failover is on for ${on} of ${count(all, 'VMware host')}`,
  title: 'Protect VMware hosts',
  intro:
    'If one of these hosts fails, its VMs restart on the others, in the order of Priorities. Minime takes over the autostart of VMs without locks or on a local datastore.',
  workstation:
    'Workstation needs the same folder at the same path on both hosts, and a management board or your word that the failed host is off. Minime then removes that host’s locks, and sets uuid.action = "keep" in the .vmx file.',
  hosts: 'Protected hosts',
  action: (hosts: number) => (hosts === 0 ? 'Switch failover off' : `Protect ${count(hosts, 'host')}`),
  none: 'Select none',
  off: 'No VM of a VMware host restarts anywhere. VMs that run are not touched.',
  preview: 'Where each VM can start',
  columns: { vm: 'VM', host: 'Host', places: 'Can start on' },
  verdict: (can: number, all: number) => `${can} of ${count(all, 'VM')} can start on another VMware host`,
  noHost: 'No other VMware host',
  more: (vms: number) =>
    `${count(vms, 'more VM is', 'more VMs are')} not shown. Those that can start nowhere come first.`,
  room: 'This compares datastores and their locks, port groups and hardware versions. Priorities shows whether there is room. Only a real fire drill proves a failover.',
};

export const places = {
  on: (hosts: readonly string[]) => firstOf(hosts, 4),
  onceBack: (hosts: readonly string[]) => `${firstOf(hosts, 4)}, once back`,
  kvm: (host: string) => `${host} (KVM)`,
  elseKvm: (host: string) => `Otherwise on ${host} (KVM)`,
  point: (when: string) => `From its restore point of ${when}`,
};

export const ofHost = {
  protected: 'Protected',
  stopped: 'Stop planned',
  board: 'With a board',
  confirmOff: 'Confirm that it is off…',
};

export const stop = {
  begin: 'Plan a stop…',
  end: 'End the planned stop…',
  title: (host: string, begins: boolean) =>
    begins ? `Plan a stop of ${host}?` : `End the planned stop of ${host}?`,
  action: (begins: boolean) => (begins ? 'Plan the stop' : 'End the stop'),
  meaning: (begins: boolean) =>
    begins
      ? 'Until it is back or you end the stop, it gets no VMs, and nothing restarts when it goes silent. Minime does not shut it down: do that on the host.'
      : 'It gets VMs again. If it is silent, its VMs restart on the others.',
};

export const board = {
  open: 'Management board…',
  title: (host: string) => `Management board of ${host}`,
  intro:
    'Through it, Minime cuts the power of a host that has failed. Without one, there is no real drill, and VMs without locks or for KVM wait for your word.',
  workstation:
    'Through it, Minime cuts the power of a host that has failed, before it removes that host’s locks. Without one, there is no real drill, and all its VMs wait for your word.',
  agent: 'Fence agent',
  agentHelp: 'Installed on the Linux hosts: fence_ipmilan, fence_redfish, …',
  address: 'Address',
  port: 'Port',
  portHelp: 'Empty for the default.',
  portProblem: 'A port is a number from 1 to 65535.',
  user: 'User',
  password: 'Password',
  options: 'Further options',
  optionsHelp: 'Such as: lanplus=1 cipher=17',
  optionsProblem: 'Write name=value, separated by spaces. The action cannot be set.',
  again: (options: readonly string[]) =>
    `The console cannot read the stored password${options.length === 0 ? '' : `, or the values of ${options.join(', ')}`}. To change the board, enter all of it again.`,
  test: 'Test',
  power: (power: string) => `The board answers: the power is ${power}.`,
  save: 'Save',
  remove: 'Remove the board',
};

export const toKvm = {
  title: (vm: string) => `Failover of ${vm} to KVM`,
  choice: 'Start on KVM if no VMware host can take it',
  meaning: (host: string, hasBoard: boolean) =>
    `It starts from its last restore point, only once ${hasBoard ? `${host} is fenced, or ` : ''}you confirm that ${hasBoard ? 'it' : host} is off. On ESXi, its autostart is switched off: Minime starts it after a boot.`,
  loss: (age: string) => `If that happened now, it would lose what it wrote in the last ${age}.`,
  noPoint: (repository: string) =>
    `It has no whole restore point in ${repository}, so it could not start yet.`,
  repository: 'Restore points in',
  folder: 'Folder for its disks',
  folderHelp: 'An existing folder of that host.',
  noRepository: 'It needs restore points. Set up backups first.',
  save: 'Save',
};

export const replica = {
  anyPeer: 'An ESXi host with room',
  keep: 'Keep a replica',
  meaning: (host: string, hasBoard: boolean) =>
    `It starts only once ${hasBoard ? `${host} is fenced` : `you confirm that ${host} is off`}.`,
  untracked: 'Changed block tracking is off, so each pass reads both copies whole.',
  onKvm: 'An existing folder of that host. It starts on KVM there: try that with a test boot of a backup.',
};
