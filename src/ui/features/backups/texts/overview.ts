import { count, firstOf } from '../../../../util/words.ts';

/** The page with the backups of a cluster. */
export const page = {
  title: (cluster: string) => `Backups of ${cluster}`,
  setBy: (admin: string) => `Set by ${admin}`,
  notManaged: 'This cluster was not deployed by Minime',
  notManagedWhy: 'Minime backs up VMs only in clusters that it deployed.',
  reading: 'Reading the backups',
  notConnected: 'No host can be reached',
  notConnectedHint: 'Its backups are shown as soon as one responds.',
  none: 'No VMs are backed up',
  why: 'Only backups help against lost disks, broken guests and mistakes. Minime backs up running VMs, copies only what changed, and keeps each restore point as a plain disk image.',
  setUp: 'Set up backups',
};

export const vms = {
  title: 'Virtual machines',
  table: (cluster: string) => `Backups of the VMs of ${cluster}`,
  summary: (good: number, all: number, without: number) =>
    `${good} of ${count(all, 'VM')} up to date${without === 0 ? '' : `, ${without} not in any job`}`,
  filter: 'Filter by name',
  columns: {
    name: 'Name',
    backup: 'Last restore point',
    nights: 'Last 30 nights, and age',
    stored: 'Size',
    points: 'Restore points',
    actions: 'Actions',
  },
  due: 'The next backup is due now',
  next: (moment: string) => `Next backup ${moment}`,
  nextCopy: (moment: string) => `Next copy ${moment}`,
  ageOf: (vm: string) => `Age of the last restore point of ${vm}`,
  /** `most`: the age that the schedule allows. */
  age: (age: string, most: string) => `${age} of ${most}`,
  trend: (backups: number, least: string, most: string) =>
    `The last ${backups} backups stored ${least} to ${most}`,
  unusual: (times: number) => `${times} times the usual size`,
  backUp: 'Back up',
  backUpVm: (vm: string) => `Back up ${vm}`,
  restore: 'Restore…',
  restoreVm: (vm: string) => `Restore ${vm}`,
  noJob: 'Not in any backup job',
  unreported: 'In a job, but no host reports its backups now',
  pointsIn: (points: number, repository: string) => `${count(points, 'restore point')} in ${repository}`,
};

/** VMs that exist only in the repositories. */
export const lostVms = {
  title: 'Only in backups',
  unread: (names: string[]) =>
    `Minime cannot read ${names.join(', ')} now, so deleted VMs that have restore points there are not listed.`,
  unknown: 'Some VMs are in backups and on no host that answers. They are listed once all hosts do.',
  strandedTitle: 'On hosts that are down',
  stranded: (vms: number, cluster: string) => `${count(vms, 'VM')} on no running host of ${cluster}`,
  table: 'VMs that are only in backups',
  summary: (vms: number, cluster: string) => `${count(vms, 'VM')} no longer on any host of ${cluster}`,
  columns: {
    name: 'Name',
    last: 'Last restore point',
    repository: 'Repository',
    points: 'Restore points',
    actions: 'Actions',
  },
};

/** VMs that no host has, and of which no restore point can be used. */
export const unusableVms = {
  title: 'No usable restore point',
  summary: (vms: number) => `${count(vms, 'VM')} cannot be restored now`,
  inVault:
    "Minime restores no copy that may be an intruder's. To prove a copy, choose Change beside the vault, and paste a daily summary from before the intrusion into Fingerprints. If you are sure that a copy is older than the intrusion, paste its own fingerprint there.",
  inRepository:
    'If another installation of Minime has signed these restore points, and no intruder could write there, remove the repository, add it again, and tick "Trust them".',
  columns: { name: 'Claimed name', problem: 'Latest restore point', actions: 'Actions' },
  show: 'Show all',
  showOf: (vm: string) => `Show all restore points of ${vm}`,
};

export const singleHost = {
  backUp: 'Back up this host',
  restore: 'Restore from an existing repository',
  installs: (host: string) =>
    `${host} gets Minime's agent, and Node.js, Perl, ping, qemu-utils and xfsprogs if it lacks them. Nothing listens on its network or can reset it, and its VMs start at boot as before.`,
  installation: 'Installation',
  checking: 'Checking what the host has',
  cancel: 'Cancel the installation',
  cancelled: 'The installation was cancelled.',
  silent: (host: string) => `Minime is installed on ${host}, but the host has not reported yet.`,
  silentRemedy: 'Try again. If it stays silent, see journalctl --unit minime-agent there.',
};

/** After the loss of a host. */
export const recovery = {
  all: 'Restore all…',
  title: 'Restore all VMs',
  what: (hosts: readonly string[]) =>
    hosts.length === 1
      ? `They come back on ${hosts[0]} from their latest restore points, in their order of priority.`
      : 'They come back from their latest restore points. Each host takes its own in their order of priority.',
  host: 'Host',
  anyHost: 'Where there is room',
  placing: 'Reading how much memory they need. To skip that, choose a host.',
  withoutRoom: (names: readonly string[]) =>
    `There may be too little free memory to start ${firstOf(names, 5)}.`,
  notShared:
    'Unless all hosts share the folder for their disks, these VMs cannot fail over until they have replicas.',
  action: (vms: number) => `Restore ${count(vms, 'VM')}`,
  vm: (name: string, moment: string, host?: string) =>
    `${name}, as of ${moment}${host === undefined ? '' : `, on ${host}`}`,
  wasOnVmware:
    'It was on VMware, and may still run there. Add that host first; this would restore it on KVM.',
  folder: 'Folder for their disks',
  start: 'Start each one when it is restored',
  isDrill:
    'The vault is open only for reading, so its site may still run. The VMs have the addresses of the originals.',
  mayStillRun:
    'Several sites share the repository. This one has the latest backup, so it may still run. Start its VMs only if it is the lost one.',
  startWarning: 'Only if they run nowhere else: they have the addresses of the originals.',
  whichSite: 'Lost site',
  vms: 'VMs',
  vmsOf: (site: string, moment: string) => `VMs of ${site} at its last backup, ${moment}`,
  wasOff: 'It was off, and is not started.',
  nameTaken: 'Another VM has its name now. To get both, restore this one by itself as a new VM.',
  deleted: (moment: string) => `It had been deleted or moved away by the last backup, ${moment}.`,
  ended: (days: number) =>
    `Its backups ended ${count(days, 'day')} before the latest one. It may have been deleted on purpose.`,
  otherSite: (site: string) => `It belonged to ${site}, and may still run there.`,
  withCopy: (names: string[]) =>
    `Left out, since a replica or other copy may be newer: ${firstOf(names, 8)}.`,
  withoutBackup: (names: readonly string[]) => `These repositories have no backup of ${firstOf(names, 20)}.`,
  unusable: (names: readonly string[]) =>
    `There are backups of ${firstOf(names, 20)}, but none can be used now. The panel "${unusableVms.title}" says why.`,
  autostart: (names: readonly string[]) => `Start with the host, as before: ${firstOf(names, 8)}`,
  checked: (hosts: readonly string[], done: number, all: number, refused: readonly string[]) =>
    `Checked ${done} of ${count(all, 'VM')} on ${firstOf(hosts, 5)}.${refused.length === 0 ? '' : ` See the problem of ${firstOf(refused, 5)} above.`}`,
  basic: 'Basic hardware',
  basicMeaning:
    'For a host that refuses the VM. It keeps its disks, network cards and firmware, and loses tuning and special devices.',
  objects: 'Create and start, unless the host has them',
  gets: (kind: string, name: string, summary: string) =>
    `The host gets the ${kind} ${name}, unless it has one: ${summary}.`,
  objectKinds: { network: 'Network', filter: 'Network filter', pool: 'Storage pool' },
  settings: 'Settings',
  job: (name: string, repository: string, schedule: string) => `Job ${name}: to ${repository}, ${schedule}`,
  adds: (places: readonly string[]) =>
    `This also adds the repository ${places.join(' and ')}, which you must mount or set up again.`,
  policy: 'Priorities',
  tiers: (names: readonly string[]) =>
    `Tiers: ${firstOf(names, 8)}. Rules about hosts that are gone are left out.`,
  notifications: 'Notifications',
  mail: (to: readonly string[], server: string | undefined) =>
    to.length === 0
      ? 'No e-mail.'
      : `E-mail to ${to.join(', ')}${server === undefined ? '' : ` through ${server}`}.`,
  replaces: 'This replaces the present settings.',
  secrets: {
    password: (login: string) => `Mail password of ${login}`,
    webhook: (server: string) => `Address of the webhook at ${server}`,
    ping: (server: string) => `Address of the ping at ${server}`,
  },
  withSettings: 'This also restores the settings that are ticked at the end of this form.',
  onlySettings: 'Restore settings',
  settingsOf: (site: string) => `Settings of ${site}`,
  settingsFound: 'The repository also holds its jobs, priorities and notifications.',
  lacksSecrets:
    'Some notifications stay off unless you enter their password or address at the end of this form.',
  secretHelp: 'It is in no backup. Leave empty to keep this channel off.',
  sheet: 'Recovery sheet',
  sheetTitle: (name: string, day: string) =>
    `Recovery sheet of ${name}, ${day}\nKeep it away from the host. It has no password or key.`,
  sheetRepositories: 'Repositories (note here how their storage is mounted or reached):',
  sheetJobs: 'Jobs:',
  sheetVms: 'VMs:',
  sheetVault:
    'This sheet does not open a vault. Each vault has a recovery sheet of its own, with its key.\nAfter an intrusion, restore only from a vault: root on a host can change every other repository.',
  sheetSteps: [
    'If the site is lost:',
    '  1. Install Linux and libvirt on a new host, with the same names of bridges. Its virtual networks come from the backup.',
    '     VMs with encrypted disks also need their libvirt secrets, which are in no backup.',
    '  2. Mount the storage of a repository there. One on a machine over SSH needs no mount.',
    '  3. In Minime, add the host, and choose "Restore from an existing repository".',
    '  4. Trust the restore points, then choose "Restore all".',
    '     It asks for the mail password and the addresses of webhook and ping, which are in no backup either.',
    'Without Minime: README.txt in the repository says how to restore with qemu-img and virsh.',
  ].join('\n'),
};

export const tasks = {
  title: 'Tasks',
  idle: 'Nothing is running',
  summary: (running: number, queued: number) => `${running} running, ${queued} queued`,
  all: (tasks: number) => `Show all ${tasks}`,
  fewer: 'Show fewer',
  columns: { task: 'Task', host: 'Host', state: 'State', actions: 'Actions' },
  task: (kind: string, vm: string) => `${kind} of ${vm}`,
  requestedBy: (admin: string) => `requested by ${admin}`,
  cancel: 'Cancel',
  cancelTask: (kind: string, vm: string) => `Cancel the ${kind.toLowerCase()} of ${vm}`,
  progress: (vm: string) => `Progress of ${vm}`,
  rate: (bytes: string) => `${bytes}/s`,
  rates: (vm: string, highest: string) => `Rate of ${vm} over time, at most ${highest}`,
  highest: (rate: string) => `peak ${rate}`,
  limit: (rate: string) => `limit ${rate}`,
  left: (span: string) => `about ${span} left`,
};
