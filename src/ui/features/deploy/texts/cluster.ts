import type { WatchdogTest } from '../../../../contract/cluster/clusterState.ts';
import { count, firstOf } from '../../../../util/words.ts';

export const actions = {
  notManaged: 'Not deployed by Minime, so it is read-only here.',
  readOnly: 'You can look, but not change anything: its hosts are read-only here.',
  update: 'Update host program',
  verify: 'Verify',
  menu: { cluster: 'Cluster', singleHost: 'Minime' },
  addHost: 'Add a host',
  replaceHost: 'Replace a host',
  removeHost: 'Remove a host',
  addWitness: 'Add a witness',
  changeWitness: 'Change the witness',
  changeFencing: 'Change the fencing',
  finishChange: 'Finish the change',
  pause: 'Pause high availability',
  resume: 'Resume high availability',
  stopSite: 'Shut the site down',
  testFencing: 'Test fencing',
  testWatchdog: 'Test the watchdog',
  shrink: 'Shrink to one host',
  grow: 'Grow into a cluster',
};

export const shrink = {
  title: (cluster: string) => `Shrink ${cluster} to one host?`,
  action: 'Shrink',
  host: 'Host that continues',
  what: (host: string) =>
    `${host} continues as a single host, with the backup jobs, notifications and history. Minime is removed from the others, and Corosync, Pacemaker and SBD stop everywhere.`,
  loss: 'VMs keep running where they are. None fails over any more, and those on the other hosts are no longer backed up.',
};

/** A change of the hosts, the witness or the fencing of a running cluster. */
export const change = {
  intro: 'No VM stops. You see what will be done before anything changes.',
  reading: 'Asking the hosts',
  again: 'Ask again',
  unfinished: (title: string) => `“${title}” has not ended. What you choose here is added to it.`,
  leaving: 'Hosts that leave',
  gone: 'Hosts that are gone for good, and leave too',
  notOnline: (host: string) => `${host} (not online)`,
  alsoFencing: 'Also change the witness or the fencing',
  keptSecrets: 'A password that you leave empty stays as it is.',
  stillDown: (host: string, vms: readonly string[]) => ({
    title: `VMs of ${host} have not been restarted, and no failover starts them after this change.`,
    cause: `This affects ${firstOf(vms, 20)}.`,
    remedy: `Cancel, and have them started first: the Overview says what they wait for, such as your confirmation that ${host} is off. Afterwards you would have to start each from its replica, its saved definition or a backup.`,
  }),
  chooseLeaving: 'Choose the host that leaves.',
  unchanged: 'You have not changed anything.',
  preview: 'Preview',
  steps: 'What will be done',
  afterwards: 'Afterwards',
  edit: 'Change the choices',
  confirmName: 'the name',
  start: 'Start the change',
};

/** A host that joins a running cluster. */
export const newHost = {
  host: 'New host',
  choose: 'Choose a connected host',
  noneFree: 'Every connected host already belongs to a cluster',
  connectAnother: 'Connect to another host first',
  asking: 'Checking what the host has',
  askAgain: 'Check again',
  noAnswer: 'The host did not answer.',
  nodeName: 'Node name',
  addresses: 'Address on each heartbeat link',
  link: (link: number) => `Link ${link}`,
  example: (host: string, address: string) => `(${host} has ${address})`,
  addressOn: (link: number) => `Address on link ${link}`,
  quorumDisk: 'Quorum disk',
  quorumDiskOfAll: 'Quorum disk, which all hosts must see',
  fenceParameters: (agent: string) => `Parameters of ${agent} for this host`,
  asOthers: 'same as for the others',
};

export const fenceTest = {
  title: 'Test fencing',
  expected: 'the name of the host to fence',
  action: (host: string) => `Fence ${host}`,
  what: 'The cluster fences the selected host as it would after a failure.',
  reset: 'It is reset at once, without a shutdown.',
  why: 'Only this proves that a failover would be safe.',
  host: 'Host to fence',
  option: (host: string, vms: number) => `${host} (${count(vms, 'running VM')})`,
  cutOff: (host: string, vms: number) =>
    `${count(vms, 'running VM')} on ${host} will go down as in a power failure.`,
};

const outcomes = { passed: 'passed', late: 'failed', 'no-reset': 'failed', none: 'not tested' };

export const watchdogTest = {
  title: 'Test the watchdog',
  expected: 'the name of the host to reset',
  action: (host: string) => `Reset ${host}`,
  what: 'The selected host stops feeding its watchdog, as if it hung, and another host measures the time.',
  reset: 'It is reset without a shutdown.',
  meanwhile: 'Until it is back, it takes no VMs, and the replicas that it stores are not updated.',
  host: 'Host to test',
  option: (host: string, outcome: WatchdogTest['outcome'] | undefined, vms: number) =>
    `${host} (${outcomes[outcome ?? 'none']}, ${count(vms, 'running VM')})`,
  times: (host: string, identity: string | undefined, times: { limitS: number; patienceS: number }) =>
    `The test passes if ${identity ?? 'the watchdog'} resets ${host} within ${times.limitS} s. If no reset comes within ${times.patienceS} s, SBD reboots the host.`,
};

export const fenceHost = {
  title: (host: string) => `Fence ${host}?`,
  expected: 'the name of the host',
  what: (host: string) => `The cluster resets ${host} at once, without a shutdown.`,
  cutOff: 'All VMs on it go down, as in a power failure.',
  restart: 'Those that are protected restart on other hosts.',
};

export const removal = {
  cluster: {
    title: (cluster: string) => `Remove the cluster ${cluster}?`,
    name: 'the name of the cluster',
    action: 'Remove cluster',
    what: (hosts: number) =>
      `Corosync, Pacemaker and SBD stop on ${count(hosts, 'host')}, and everything that deployment installed there is removed, including the records of failovers. VMs keep running where they are. Those that used to start with their host will do so again.`,
    loss: 'They are no longer protected.',
  },
  singleHost: {
    title: (host: string) => `Remove Minime from ${host}?`,
    name: 'its name in Minime',
    action: 'Remove Minime',
    what: () =>
      'Everything that Minime installed there is removed, with the jobs and the history. VMs keep running, and restore points stay where they are.',
    loss: 'No more backups are made.',
  },
  absent: (hosts: readonly string[]) => `Not connected: ${hosts.join(', ')}.`,
  absentHint: 'What is on them stays until they are connected and the removal is run again.',
  esxi: (hosts: readonly string[]) =>
    `First, Minime removes its key and any account of its own from ${firstOf(hosts, 8)}. VMs on VMware keep running. Replicas on those hosts must be deleted before.`,
  esxiSilent: (hosts: readonly string[]) => `Not answering: ${firstOf(hosts, 8)}.`,
  vmsLeftAlone: (vms: readonly string[]) =>
    `Minime will neither restart these VMs nor notify you if they go down: ${firstOf(vms, 30)}.`,
  replicas: (vms: readonly string[]) =>
    `The replicas of ${firstOf(vms, 8)} stay as files, in .minime-replicas beside the disks. To free that room, delete them first on the pages of their VMs.`,
  esxiSilentHint: 'Key and account then stay there, until you remove them yourself.',
  esxiProtected: 'Switch off the failover of VMware hosts first, under Hosts.',
};

export const updateReview = {
  title: 'This update also changes keys, addresses, ports or fencing',
  intro:
    'This is expected after an update of Minime, for example. Check that the addresses and hosts are yours: the other hosts will trust every host listed here.',
};
