import { count } from '../../../util/words.ts';

const title = { cluster: 'Update all hosts', singleHost: 'Update this host' };

const preview = {
  title: 'Preview',
  fetching: 'Fetching the package lists. This can take a few minutes.',
  check: 'Check for updates',
  again: 'Check again',
  alwaysReboot: {
    cluster: 'Reboot every host, even without updates',
    singleHost: 'Reboot even without updates',
  },
  table: 'What the update would do',
  columns: ['Host', 'Updates', 'Reboot', 'Its VMs'] as const,
  none: 'None',
  unknown: 'Not known',
  heldBack: (packages: string) => `Held back: ${packages}`,
  unproved: 'Its last updates have not proved themselves, so it is tested again.',
  packages: (packages: number, security: number) =>
    `${count(packages, 'package')}${security === 0 ? '' : `, ${security} for security`}`,
  more: (packages: number) => `and ${packages} more`,
  security: 'security',
  reboots: { no: 'Not expected', expected: 'Expected', pending: 'Needed already' },
  ordered: 'Yes',
  skipped: 'No',
  stay: 'Stay where they are',
  noVms: 'None running',
  to: (host: string) => `To ${host}:`,
  stops: (vms: string) => `${vms} must be shut down`,
  upToDate: 'There is nothing to update.',
  blocked: 'The update cannot begin until these problems are fixed.',
  plan: {
    cluster:
      'One host after the other is emptied, updated and tested. Only then do its VMs return. The first failure stops the update. You can close Minime meanwhile.',
    singleHost:
      'The host is updated and tested. Only then do its VMs start again. You can close Minime meanwhile.',
  },
  consent: (vms: number, names: string) =>
    `Shut down ${names} while ${vms === 1 ? 'its' : 'their'} host is updated, and start ${vms === 1 ? 'it' : 'them'} again afterwards`,
  begin: (hosts: number) => `Update ${count(hosts, 'host')}`,
  oldProgram:
    'A host runs another version of the host program. If the update is refused, update that program first.',
  toOverview: 'Open the Overview',
};

const run = {
  title: { open: 'This update', ended: 'Last update' },
  states: { running: 'Updating', stopped: 'Stopped', done: 'Done', closed: 'Ended early' },
  paused: 'The update waits until you resume high availability. This is its state from before the pause.',
  cancelling: 'Ending early',
  progress: (done: number, all: number) => `${done} of ${count(all, 'host')} finished`,
  begun: 'Begun',
  by: (by: string) => ` by ${by}`,
  table: 'State of each host',
  columns: ['Host', 'State', 'Installed'] as const,
  stepOf: (step: number, steps: number) => `Step ${step} of ${steps}`,
  notUpdated: 'Not updated',
  stoppedAt: {
    checking: 'Stopped while checking',
    emptying: 'Stopped while moving its VMs away',
    installing: 'Stopped while installing',
    rebooting: 'Stopped while rebooting',
    proving: 'Stopped while testing',
    filling: 'Stopped while bringing its VMs back',
  },
  shutDown: (names: string) => `Shut down for now: ${names}`,
  installed: (packages: number, hasRebooted: boolean) =>
    `${count(packages, 'package')}${hasRebooted ? ', rebooted' : ''}`,
  continue: 'Continue',
  cancel: {
    open: 'End the update early…',
    title: 'End the update early?',
    action: 'Update no further host',
    body: 'A host that has begun to install finishes its turn first. Any other returns to service. Updates that are installed stay.',
  },
  close: {
    open: 'Close the update…',
    title: 'Close the update?',
    action: 'Close the update',
    body: 'It cannot be continued afterwards. The hosts stay as they are:',
    inMaintenance: (host: string) => `${host} stays in maintenance. End that on its page once you trust it.`,
    stayOff: 'The VMs that are still shut down stay off until you start them.',
  },
};

const witness = {
  title: (address: string) => `Witness ${address}`,
  again: 'Check the witness again',
  upToDate: 'The witness has nothing to update.',
  reboots: {
    no: 'It is not expected to reboot.',
    expected: 'It is expected to reboot.',
    pending: 'It needs a reboot.',
  },
  risk: 'While it is away, the failure of one host takes the other down too. Keep Minime open until it votes again.',
  begin: 'Update the witness',
};

const mirror = {
  title: 'Try it on the embedded hosts',
  hint: 'Their package mirror offers what you publish here.',
  offers: {
    'with-kernel': {
      label: 'Publish new updates',
      watch: 'The mirror offers new packages and a kernel. Update the hosts, and watch where the VMs run.',
    },
    'broken-qemu': {
      label: 'Publish a broken QEMU',
      watch:
        'The mirror offers a QEMU that starts no VM. Update the hosts: the first one fails its test, and no other is touched.',
    },
    'mended-qemu': {
      label: 'Publish a fixed QEMU',
      watch: 'The mirror offers a QEMU that works. Continue the update, or begin a new one.',
    },
  },
  faultOn: (host: string) => `Cause a fault on ${host}`,
  faults: {
    'mirror-fails': 'Its mirror fails',
    'lock-held': 'Another program holds the lock',
    question: 'dpkg asks a question',
    'boot-full': '/boot is full',
    'no-reboot': 'It ignores the reboot',
    'never-returns': 'It stays off after the reboot',
  },
  faultWatch: (host: string) => `The update will meet this fault on ${host}. Repair it under "Break it".`,
};

export const texts = { title, preview, run, witness, mirror, show: 'Show the update' };
