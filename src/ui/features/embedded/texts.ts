import { count } from '../../../util/words.ts';

/** What an admin can break on a host: the label, and what to watch afterwards. */
const hostBreakages = {
  crash: {
    label: 'Crash its kernel',
    watch: (host: string) =>
      `${host} has frozen. It is fenced, which reboots it, and its VMs start on the others.`,
  },
  shutDown: {
    label: 'Shut it down cleanly',
    watch: (host: string) =>
      `${host} is shutting down. What happens to its VMs is set under Priorities, Failover.`,
  },
  cutLink0: {
    label: 'Cut heartbeat link 0',
    watch: (host: string) =>
      `Link 0 of ${host} is cut. Nothing fails over: the other link carries the heartbeat.`,
  },
  cutLink1: {
    label: 'Cut heartbeat link 1',
    watch: (host: string) => `Link 1 of ${host} is cut. Nothing fails over as long as link 0 works.`,
  },
  cutOff: {
    label: 'Cut it off from the others',
    watch: (host: string) =>
      `${host} cannot reach the others. It loses quorum; the others fence it and start its VMs.`,
  },
  fillDisk: {
    label: 'Fill its quorum disk',
    watch: (host: string) =>
      `The quorum disk of ${host} is full. Changes of definitions cannot be saved there any more.`,
  },
  lockDisk: {
    label: 'Make its quorum disk read-only',
    watch: (host: string) =>
      `The quorum disk of ${host} is read-only, as it would be after a file system error.`,
  },
  damageDisk: {
    label: 'Make its quorum disk unreadable',
    watch: (host: string) =>
      `The quorum disk of ${host} cannot be read. Kill ${host} now to see what that means.`,
  },
  removeDisk: {
    label: 'Remove its quorum disk',
    watch: (host: string) => `The quorum disk of ${host} is gone from the shared storage.`,
  },
  intruder: {
    label: 'An intruder deletes everything',
    watch: () =>
      'The disks of the VMs and their restore points are gone. Copies in the vault are still there: restore them under Backups.',
  },
  fillStorage: {
    label: 'Fill the storage of all VMs',
    watch: () =>
      'The storage of the VMs is full, so all of them are paused. Repair it, then resume them on the Overview.',
  },
  breakFencing: {
    label: 'Make its fencing fail',
    watch: (host: string) =>
      `${host} cannot be fenced. Kill it now: nothing starts until you confirm that it is off.`,
  },
  removeBridge: {
    label: 'Remove its bridge',
    watch: (host: string) =>
      `${host} no longer has the bridge vmbr0. Trial starts notice within minutes, and Virtual machines shows which VMs it could not start.`,
  },
  pullUplink: {
    label: 'Pull the cable of its VM network',
    watch: (host: string) =>
      `The bridge of ${host} has no carrier. Within a minute, the Overview names its VMs and offers to migrate them.`,
  },
  hangHypervisor: {
    label: 'Hang its hypervisor',
    watch: (host: string) => `libvirt on ${host} is not responding. The host accepts no VMs until it does.`,
  },
};

/** The same for an ESXi host, by the part that breaks. */
const esxiBreakages = {
  network: {
    label: 'Cut its management network',
    watch: (host: string) =>
      `${host} cannot be reached, but its VMs run on. The page Hosts shows its last state, and how old that is.`,
  },
  storage: {
    label: 'Cut it off from its storage',
    watch: (host: string) => `${host} has lost its storage. Backups of its VMs fail, and say why.`,
  },
  hostd: {
    label: 'Hang its management service',
    watch: (host: string) => `The API of ${host} is not responding. Its VMs run on, but are not backed up.`,
  },
};

/** The same for a VM. */
const vmBreakages = {
  hangGuest: {
    label: 'Hang its guest',
    watch: (vm: string) =>
      `The guest of ${vm} is dead, but the VM runs. If its page says “Watched”, that is reported within three minutes. A rule under Priorities restarts it.`,
  },
  resetGuest: {
    label: 'Fire its watchdog',
    watch: (vm: string) => `${vm} was reset by its watchdog. History has the record.`,
  },
  hangOnce: {
    label: 'Hang at the next start',
    watch: (vm: string) =>
      `${vm} will hang the next time it starts. Kill its host: other VMs are not delayed, and it is started elsewhere.`,
  },
  hang: {
    label: 'Hang at every start',
    watch: (vm: string) =>
      `${vm} will hang wherever it is started. Kill its host: only ${vm} stays down, with the reason.`,
  },
  fail: {
    label: 'Fail to start',
    watch: (vm: string) => `${vm} will fail to start on every host. Kill its host to see the attempts.`,
  },
  deleteDisk: {
    label: 'Delete its disk',
    watch: (vm: string) =>
      `The disk of ${vm} is gone, and so is ${vm}: no host can start it. If it was backed up, Backups brings it back.`,
  },
  tamper: {
    label: 'Tamper with its definition',
    watch: (vm: string) =>
      `The definition of ${vm} on the quorum disk no longer matches its signature. Kill its host before the next sync: it is not started.`,
  },
  start: { label: 'Start', watch: (vm: string) => `${vm} is being started.` },
  shutDown: {
    label: 'Shut down from inside',
    watch: (vm: string) => `${vm} was shut down by its owner, so it stays down when its host fails.`,
  },
};

const power = {
  on: 'On',
  booting: 'Booting',
  off: 'Off',
  boot: (host: string) => `Boot ${host}`,
  bootWatch: (host: string) =>
    `${host} is booting. Once it is back, it starts only VMs that run nowhere else; its page offers to move the others home.`,
  kill: (host: string) => `Kill ${host}`,
  esxiBootWatch: (host: string) => `${host} is booting. The page Hosts shows it as soon as it answers.`,
  esxiKillWatch: (host: string) =>
    `${host} has lost power. The page Hosts shows what becomes of it and its VMs.`,
  killWatch: (host: string) =>
    `${host} has lost power. Watch the others notice, fence it, mount its quorum disk and start its VMs; History keeps the record.`,
};

const breaking = {
  label: 'Break it',
  hosts: 'Hosts',
  hostList: 'Embedded hosts',
  more: 'More',
  moreOf: (host: string) => `More for ${host}`,
  vm: 'A VM',
  vmChoice: 'VM to break',
  noVms: 'It has no VMs.',
  vmOff: (name: string, memory: string) => `${name}, ${memory}, off`,
  vmStarting: (name: string, memory: string, host: string) => `${name}, ${memory}, starting on ${host}`,
  vmOn: (name: string, memory: string, host: string) => `${name}, ${memory}, on ${host}`,
  broken: 'Broken now',
  nothingBroken: 'Nothing is broken.',
  repair: 'Repair',
  repairOf: (fault: string) => `Repair: ${fault}`,
  repairing: 'Repairing it.',
};

/** The line above every screen of an embedded cluster. */
const bar = {
  starting: 'The embedded cluster is starting.',
  removing: 'The embedded cluster is being removed.',
  unusable: 'The embedded cluster cannot be used.',
  running: 'These hosts run inside Minime. No real host is touched.',
  broken: (things: number) => `${count(things, 'thing')} broken on purpose`,
  hide: 'Hide',
};

const screen = {
  cluster: 'Embedded cluster',
  hosts: 'Embedded hosts',
  none: 'There is no embedded cluster',
  noneHint:
    'It is a whole cluster inside Minime that you can try out and break, without any hosts of your own.',
  removeHosts: 'Remove the embedded hosts',
  deploy: 'Deploy a cluster',
  bare: 'High availability is not set up yet',
  bareHint: (hosts: number, vms: number) =>
    `${count(hosts, 'host')} with ${count(vms, 'VM')} run inside Minime. Deploy high availability on all of them together, with the same wizard as on real hosts. Packages, disks and networks are simulated; what is written, checked and verified is the same. The overview of the new cluster appears here afterwards.`,
  bareBreak:
    'To see how a deployment copes with failures, break something before or during it: it reports what is wrong, and finishes when you run it again.',
  starting: 'Starting',
  beingRemoved: 'Being removed',
  working: 'Working',
  creating: (folder: string) => `Creating its folder: ${folder}`,
  hostsOn: (on: number, all: number) => `${on} of ${all} hosts are on.`,
  thenDeploy: 'High availability can be deployed once all of them are.',
  thenOverview: 'Its overview opens automatically as soon as one of them responds.',
  hostPower: (host: string, power: string) => `${host}: ${power.toLowerCase()}`,
  startAgain: 'Start it again',
};

const start = {
  title: 'Try the embedded cluster',
  intro:
    'Hosts that run inside Minime, with the real host program and simulated VMs. They are reached over SSH like any host, kept in one folder, and removed with one button. Nothing outside Minime is touched.',
  size: 'Size',
  sizeOf: (hosts: number, vms: number) => `${count(hosts, 'KVM host')} with ${count(vms, 'VM')}`,
  speed: 'Speed',
  realSpeed: 'Like real hosts: a failover takes about half a minute',
  fast: 'Five times as fast',
  highAvailability: 'High availability',
  setUp: 'Already set up, with shared storage',
  sharesNothing: 'Already set up, with replicas instead of shared storage',
  bare: 'Not set up: you deploy it, as on real hosts',
  esxi: (hosts: number, vms: number) => `Add ${count(hosts, 'ESXi host')} with ${count(vms, 'VM')}`,
  esxiHint: 'Their VMs are unprotected until you turn on failover for them under Hosts.',
  result: (hosts: number, vms: number, esxi: { hosts: number; vms: number } | null) =>
    `You get ${count(hosts + (esxi?.hosts ?? 0), 'host')} and ${count(vms + (esxi?.vms ?? 0), 'VM')}.`,
  alone: 'A single KVM host has backups, but no failover.',
  toDeploy: 'The hosts share storage, and you deploy high availability on them.',
  shared: 'The KVM hosts share storage, and are fenced through a poison-pill disk.',
  local: (hasWitness: boolean) =>
    `The KVM hosts have only local disks, and are fenced by their watchdogs. ${hasWitness ? 'A witness has the third vote. ' : ''}Backups go to a simulated machine outside the cluster.`,
  action: 'Start it',
};

const remove = {
  action: 'Remove the embedded cluster',
  title: 'Remove the embedded cluster?',
  what: 'Its hosts and VMs are deleted, with their priorities and history. No real host is touched. You can start a new one at any time.',
  folder: 'Its folder is deleted:',
};

const setting = {
  hint: 'A cluster inside Minime that you can break without affecting real hosts.',
  open: 'Open the embedded cluster',
  summary: (hosts: number, vms: number, folder: string) =>
    `${count(hosts, 'host')}, ${count(vms, 'VM')}, in ${folder}`,
};

export const texts = {
  label: 'embedded',
  labelHint: 'Runs inside Minime, to try things out and break them',
  hostBreakages,
  esxiBreakages,
  vmBreakages,
  power,
  breaking,
  bar,
  screen,
  start,
  remove,
  setting,
};
