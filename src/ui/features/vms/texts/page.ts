import type { GroupRule } from '../../../../contract/cluster/policy.ts';
import type { VmNeed } from '../../../../contract/vm/vmNeeds.ts';

const tabs = {
  label: (vm: string) => `Screens of ${vm}`,
  overview: 'Overview',
  screen: 'Screen',
  console: 'Serial console',
};

const details = {
  trials: 'Trial starts',
  canStart: (host: string, when: string) => `can start on ${host}, tried ${when}`,
  nothingElse: (host: string, when: string) => `nothing else prevents a start on ${host}, tried ${when}`,
  notTriedOn: (hosts: readonly string[]) => `not tried yet on ${hosts.join(', ')}`,
  cannotShow: (parts: readonly string[]) => `Not covered by trial starts: ${parts.join(', ')}.`,
  networks: 'Port groups',
  definition: 'Definition',
  saved: 'Saved',
  disks: 'Disks',
  noDisks: 'none',
  noMedium: 'empty',
  hardware: 'Hardware',
  changeHardware: 'To change it, run on your computer:',
  shared: 'on shared storage',
  local: 'on local storage',
  free: (amount: string) => `, ${amount} free`,
  state: 'State',
  home: 'Home',
  movedAway: 'moved away',
  afterBoot: 'After a boot',
  byMinime: 'Started by Minime in restart order, unless it already runs elsewhere.',
  byHypervisor: 'Started by the hypervisor (autostart).',
  notStarted: 'Not started automatically.',
  definedOn: 'Defined on',
  onQuorumDisk: (home: string, holder: string) => `the quorum disk of ${home}, which is mounted on ${holder}`,
  onHost: (host: string, state: string) => `${host} (${state})`,
  uuid: 'UUID',
};

/** What the VM needs from a host. */
const needs = {
  title: 'What it needs from a host',
  table: (vm: string) => `What ${vm} needs from a host`,
  kind: 'Part',
  what: 'Needs',
  others: 'Other hosts',
  kinds: {
    network: 'Network',
    processor: 'Processor',
    firmware: 'Firmware',
    storage: 'Storage',
    device: 'Device',
    secret: 'libvirt secret',
  } satisfies Record<VmNeed['kind'], string>,
  devices: (type: string, needed: number) => (needed === 1 ? type : `${needed} × ${type}`),
  noOthers: 'there are none',
  onAll: 'all have it',
  onNone: 'none has it',
  unknown: 'known after a trial start',
  onSome: (having: readonly string[], lacking: readonly string[]) =>
    [
      ...(having.length === 0 ? [] : [`on ${hostList(having)}`]),
      ...(lacking.length === 0 ? [] : [`not on ${hostList(lacking)}`]),
    ].join(', '),
};

const hostList = (hosts: readonly string[]): string =>
  hosts.length > 4 ? `${hosts.length} hosts` : hosts.join(', ');

const losses = {
  title: 'What if I lose it?',
  all: 'What if I lose them?',
  host: 'Its host dies',
  storage: 'Its storage dies',
  site: 'The site is lost or taken over',
  ofAll: { host: 'A host dies', storage: 'Storage dies' },
  sums: {
    host: 'running VMs restart elsewhere',
    storage: 'have a recent backup on other storage',
    site: 'have a recent, safe copy in a vault',
  },
  sum: (good: number, all: number, what: string) => `${good} of ${all} ${what}`,
  without: 'Not these: ',
  more: (vms: number) => ` and ${vms} more`,
  noOtherHost: 'It stays down. Only a backup brings it to another host',
  isOff: 'It is off, so nothing restarts it',
  restarts: (host: string, after: string | undefined) =>
    `Restarts on ${host}${after === undefined ? '' : ` after about ${after}`}`,
  restartsElsewhere: (where: string) => `Restarts: ${where}`,
  staysDown: 'Stays down',
  mayStayDown: 'May stay down',
  unknown: 'Not known now',
  untried: 'No other host has had a trial start of it yet.',
  awaitsAdmin: 'It waits until you confirm that its host is off.',
  isDown: 'It is down now.',
  toIncident: 'Decide on the Overview',
  ifLost: 'As last reported. If all hosts are lost, restore on a new one',
  older: ' (an older point)',
  noLoss: 'It loses nothing that it has written to its disks.',
  addHost: 'Add a second host',
  protect: 'Protect its host…',
  priorities: 'Change priorities and limits',
  noPoint: (job?: string) =>
    job ? `The job “${job}” includes it, but no host reports its backups now` : 'No job backs it up',
  backUp: (to: string | undefined, isFirst: boolean) =>
    to ? `Back it up to ${to}…` : isFirst ? 'Back it up…' : 'Add a repository for it…',
  inRepository: (repository: string) => `Restore points in ${repository}`,
  beside: (repository: string) =>
    `Its restore points in the repository “${repository}” are on the same storage as its disks, and would be lost with them.`,
  untraced: (repository: string) =>
    `Its host cannot tell whether the repository “${repository}” is on the same physical disk as the VM.`,
  verify: { passed: 'Verified', other: 'Found damaged', never: 'Never verified', button: 'Verify now' },
  'test-boot': { passed: 'Booted', other: 'Not seen to boot', never: 'Never booted', button: 'Test boot' },
  unreported: 'Not known: no host reports backups now',
  noVault: 'No job copies it to a vault',
  kept: (repository: string, age: string) => `${repository} has a restore point from ${age}`,
  unread: (names: string[]) =>
    `These repositories cannot be read now, and may have more restore points: ${names.join(', ')}`,
  deletable: 'Whoever takes over a host can delete this copy.',
  backUpNow: 'Back up now',
  toVault: 'Copy it to a vault…',
};

const history = {
  title: 'History',
  ofCluster: 'All events',
  none: 'Nothing on record.',
  on: (outcome: string, host: string) => `${outcome} on ${host}`,
};

const groups: Record<GroupRule['kind'], string> = {
  'keep-together': 'Shares a host with',
  'keep-apart': 'Never shares a host with',
  'keep-apart-if-possible': 'Shares no host, if possible, with',
};

const priority = {
  title: 'Restart priority',
  change: 'Change',
  place: (tier: string, place: number) => `Tier ${tier}, place ${place}`,
  unlisted: (tier: string) => `Tier ${tier}, last in order`,
  noRules: 'No rules.',
  leftDown: 'Minime does not restart it',
  whenHung: 'Restarted if its guest hangs',
  onlyOn: (hosts: readonly string[]) => `Runs only on ${hosts.join(', ') || 'no host'}`,
  prefers: (hosts: readonly string[]) => `Prefers ${hosts.join(', then ')}`,
  group: (kind: GroupRule['kind'], vms: readonly string[], rule: string) =>
    `${groups[kind]} ${vms.join(', ') || 'no other VM'} (${rule})`,
};

const snapshots = {
  title: 'Snapshots',
  busy: 'In progress',
  take: 'Take snapshot',
  none: 'None.',
  table: (vm: string) => `Snapshots of ${vm}`,
  name: 'Name',
  taken: 'Taken',
  state: 'State of the VM',
  running: 'running',
  off: 'off',
  actions: 'Actions',
  actionsFor: (snapshot: string) => `Actions for snapshot ${snapshot}`,
  trackedIn: {
    images:
      'For backups and replicas, a bitmap in its disks tracks its changes. Minime removes it after the first snapshot. With virsh or virt-manager, wait some seconds before you revert: until then, a revert fails and powers the VM off.',
    memory:
      'For backups and replicas, QEMU tracks the changes of this VM in memory, so libvirt marks it as tainted until it stops. That prevents nothing. After a start, revert or migration, the disks that are tracked this way are read whole once.',
  },
  revert: 'Revert to it…',
  delete: 'Delete…',
  deleteTitle: (snapshot: string) => `Delete snapshot ${snapshot}?`,
  deleteAction: 'Delete',
  deleteMeaning: (vm: string) =>
    `${vm} keeps its present state. You can no longer revert to this snapshot. Backups are not affected.`,
  revertTitle: (vm: string, snapshot: string) => `Revert ${vm} to snapshot ${snapshot}?`,
  revertAction: 'Revert to snapshot',
  revertLoss: (vm: string) => `Everything that ${vm} has written since is lost.`,
  runsOn: 'It then continues from where it was.',
  staysOff: 'It is off afterwards, and stays off until you start it.',
  backupsStay:
    'Restore points of backups stay as they are. The next backup reads the whole disk, and stores what changed.',
  takeTitle: (vm: string) => `Take a snapshot of ${vm}`,
  noBackup: 'Backups continue. It is not a backup: if the disk is lost, so is the snapshot.',
  noBackupAndPause:
    'The VM is paused while its memory is written to its disk: about a second per GiB. Backups continue. It is not a backup: if the disk is lost, so is the snapshot.',
  nameTaken: 'There is already a snapshot with this name.',
  nameExample: 'e.g. before-update',
  description: 'Description',
};

/** The page of one VM. */
export const texts = {
  thisVm: 'This VM',
  size: (vcpus: number, memory: string) => `${vcpus} vCPU, ${memory} of memory, CPU use`,
  tabs,
  details,
  needs,
  losses,
  history,
  priority,
  snapshots,
};
