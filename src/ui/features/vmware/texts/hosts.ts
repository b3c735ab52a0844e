import { esxiKeysFile, workstationKeysFile } from '../../../../contract/vmware/vmwareAddress.ts';
import { count } from '../../../../util/words.ts';

const keysOf = (user: string): string => `~/${workstationKeysFile} of ${user}`;

export const screen = {
  title: (cluster: string) => `VMware hosts of ${cluster}`,
  context: 'Hosts with ESXi or Workstation, backed up, failed over and moved to KVM from outside',
  keeper: (host: string) => `Looked after by ${host}`,
  noKeeper: 'No connected host looks after them now',
  untried: 'VMware support has never run against a real ESXi or Workstation.',
  untriedAdvice:
    'Minime offers only what a host has passed in its probe. Restore a backup before you rely on it.',
  none: 'No VMware hosts',
  noneHint: 'Add one under Hosts. Minime first shows what it would change there.',
  add: 'Add ESXi host',
  addWorkstation: 'Add Workstation host',
  move: 'Move to KVM…',
};

export const hosts = {
  title: 'Probes',
  columns: { host: 'Host', probe: 'Probe', copied: '.vmx files copied' },
  states: { online: 'Online', maintenance: 'Maintenance', silent: 'Not answering', unknown: 'Unknown' },
  build: (build: string, isFree: boolean) => `Build ${build}${isFree ? ', free licence' : ''}`,
  notYet: 'not yet',
  actionsOf: (host: string) => `Actions for ${host}`,
  showProbe: 'Show the probe',
  setUpAgain: 'Set up again…',
  setUpAgainHint: 'After a change of its host key, certificate, account or folders',
  remove: 'Remove…',
};

export const datastores = {
  title: 'Datastores',
  columns: { name: 'Datastore', type: 'Type', used: 'Space', hosts: 'Hosts' },
  types: { vmfs: 'VMFS', nfs: 'NFS 3', nfs41: 'NFS 4.1', vsan: 'vSAN', folder: 'Folder', other: 'Other' },
  useOf: (name: string) => `Use of ${name}`,
  free: (part: string) => `${part} free`,
  lost: (names: readonly string[]) => `Not accessible on ${names.join(', ')}`,
};

export const probe = {
  title: (host: string) => `Probe of ${host}`,
  intro:
    'The host proves each step on a VM of 32 MB, which is removed again. Only what has passed is offered.',
  states: {
    running: 'Running',
    waiting: 'Waiting',
    passed: 'Passed',
    partly: 'Partly passed',
    failed: 'Failed',
  },
  label: (host: string, state: string) => `Probe of ${host}: ${state}`,
  none: 'Its first probe has not ended yet. That takes a minute or two.',
  of: (product: string, build: string, datastore: string) => `${product}, build ${build}, on ${datastore}`,
  columns: { step: 'Step', result: 'Result', time: 'Time' },
  results: { passed: 'Passed', failed: 'Failed', skipped: 'Skipped' },
  skipped: 'A step is skipped if an earlier one has failed, or if no second host shares a datastore.',
  uses: { backup: 'Backups and moves to KVM', restore: 'Restores to this host' },
  offered: (use: string, is: boolean) => `${use} are ${is ? '' : 'not '}offered`,
  again: 'Probe again',
  save: 'Save the report',
  saveHint: 'The report holds no secret and nothing about your VMs.',
  notProved: (host: string, hasReport: boolean) =>
    hasReport ? `${host} has not passed its probe` : `The probe of ${host} has not ended yet`,
};

export const logIn = {
  title: 'Log in to a Workstation host',
  intro:
    'Minime connects over SSH to a Linux machine with VMware Workstation and python3. It changes nothing there yet.',
  userHelp:
    'The account that owns the VMs. It needs no sudo. Leave empty to use ~/.ssh/config or your own user name.',
  action: 'Log in',
};

export const setUp = {
  title: (host: string) => `${host} is an ESXi host`,
  intro: 'It gets no program of Minime. A Linux host looks after it from outside.',
  action: 'Add ESXi host',
  again: 'Set up again',
  known: (host: string, cluster: string) =>
    `${cluster} has it already, as ${host}. Its present host key and certificate are accepted, and its account is renewed.`,
  cluster: 'Looked after by',
  alone: (name: string) => `${name} (single host)`,
  name: 'Name',
  nameProblem: 'Use letters, digits and . - _, at most 63.',
  address: 'Address',
  addressHelp: 'As the Linux hosts reach it. They also need port 902.',
  addressProblem: 'Enter a host name or an IP address.',
  sshPort: 'Port of SSH',
  apiPort: 'Port of the API',
  portProblem: 'A port is a number from 1 to 65535.',
  folders: 'Folders with VMs',
  foldersHelp: 'One on each line. VMs may lie up to four levels deep. The folders appear as datastores.',
  foldersCount: 'Enter from 1 to 20 folders, one on each line.',
  folderProblem: (folder: string, problem: string) => `${folder}: ${problem}`,
  folderWithin: (inner: string, outer: string) => `${inner} lies within ${outer}. Keep one of them.`,
  plan: 'What Minime does there',
  steps: (fingerprint: string) => [
    `Adds a key to ${esxiKeysFile}. Whoever is root on your Linux hosts is then root on this host.`,
    'Creates an account for the API, with four privileges: read disks, open them for random access, fetch files of VMs, and switch on changed block tracking.',
    `Pins its certificate, and its host key: ${fingerprint}.`,
    'Probes it with a VM of 32 MB, which is removed again.',
    'Switches on changed block tracking for the VMs that it backs up, where that needs no restart.',
  ],
  undo: 'The root password is not kept. Removing the host takes the key and the account away again.',
  needsLinux: 'It waits until you have set up a Linux host, which looks after it. Nothing was changed on it.',
  addIt: 'Add it now…',
  forget: 'Forget it',
};

/** What differs from `setUp`. */
export const setUpWorkstation = (user: string): typeof setUp => ({
  ...setUp,
  title: (host) => `${host} has VMware Workstation`,
  action: screen.addWorkstation,
  known: (host, cluster) =>
    `${cluster} has it already, as ${host}. Its present host key is accepted, and its folders become those below.`,
  addressHelp: 'As the Linux hosts reach it.',
  steps: (fingerprint) => [
    `Adds a key to ${keysOf(user)}, and closes ~/.ssh to other accounts. Whoever is root on your Linux hosts can then log in as ${user}.`,
    `Pins its host key: ${fingerprint}.`,
    'Creates a hidden folder .minime-… in each of these folders, which records which host has which VM.',
    'Probes it with a VM of 32 MB, which is removed again.',
  ],
  undo: 'Nothing is installed, and the password is not kept. Removing the host takes the key and its entries in the hidden folders away again.',
});

export const keyStays = (user: string) =>
  `Until now, Minime logged in as ${user}. Delete its key from ${keysOf(user)} yourself.`;

const untouched = (vms: number): string =>
  `Its ${count(vms, 'VM')} ${vms === 1 ? 'is' : 'are'} not touched, and no longer backed up.`;

export const remove = {
  title: (host: string) => `Remove ${host}?`,
  action: 'Remove',
  forget: 'Forget anyway',
  steps: [
    "Removes Minime's account and its role there.",
    `Removes the key of the cluster from ${esxiKeysFile}.`,
    'Forgets its host key, its certificate, the copies of its .vmx files, and the way back of VMs that were moved from it.',
  ],
  stays: (vms: number) => `${untouched(vms)} Restore points stay, and so does changed block tracking.`,
  force: 'Forget it anyway, if it does not answer',
  forceMeaning:
    'The key and the account then stay on it, until you remove them yourself. Autostart that Minime has taken over stays off.',
};

/** What differs from `remove`. */
export const removeWorkstation = (user: string): typeof remove => ({
  ...remove,
  steps: [
    'Removes its entries from the hidden folders .minime-… in its folders.',
    `Removes the key of the cluster from ${keysOf(user)}.`,
    'Forgets its host key, the copies of its .vmx files, and the way back of VMs that were moved from it.',
  ],
  stays: (vms) => `${untouched(vms)} Restore points stay.`,
  forceMeaning: 'The key and its entries in the hidden folders then stay, until you remove them yourself.',
});
