import type { MovePhase } from '../../../../contract/host-api/kvmMove.ts';
import { count } from '../../../../util/words.ts';

export const prepare = {
  title: 'Move to KVM',
  intro:
    'The VMs are copied while they run, and test-booted on KVM. Nothing is shut down until you choose Switch. Their files on VMware stay, as the way back.',
  action: 'Start copying',
  vms: 'VMs',
  leftOut: (number: number) => `${count(number, 'VM')} cannot be moved now. The list of VMs says why.`,
  host: 'Target host',
  folder: 'Folder for their disks',
  folderHelp: 'An existing folder of that host.',
  repository: 'Copy through the repository',
  noRepository: 'A move copies the disks through a backup repository, and there is none yet.',
  toBackups: 'Open backups',
  silent: (host: string) => `${host} does not answer`,
  invalid: 'Its host cannot read it',
  moving: 'It is being moved already',
};

export const moves = {
  title: 'Moves to KVM',
  columns: { vm: 'VM', phase: 'Phase', boot: 'Test boot', downtime: 'Downtime', actions: 'Actions' },
  to: 'to',
  phases: {
    copying: 'Copying',
    ready: 'Ready to switch',
    switching: 'Switching',
    starting: 'Starting on KVM',
    moved: 'On KVM',
    stopping: 'Stopping on KVM',
    returning: 'Returning to VMware',
    failed: 'Failed',
  } satisfies Record<MovePhase, string>,
  stuck: (phase: string) => `${phase}, stuck`,
  progress: (vm: string) => `Progress of the move of ${vm}`,
  boots: { booted: 'Boots', failed: 'Does not boot', unclear: 'Unclear' },
  showScreen: 'Show its restore points',
  forecast: (span: string) => `About ${span}`,
  beyondGuest: "plus the guest's own shutdown and boot",
  fromOff: 'from off to its start on KVM',
  switchAll: (number: number) => `Switch ${count(number, 'VM')}…`,
  actions: { switch: 'Switch', cancel: 'Cancel', 'go-back': 'Go back', forget: 'Remove from the list' },
  actionOf: (action: string, vm: string) => `${action}: ${vm}`,
};

export const decide = {
  switch: {
    title: (what: string) => `Switch ${what} to KVM?`,
    action: 'Switch',
    meaning: (several: boolean) =>
      `${several ? 'One after the other, each' : 'It'} is shut down, its last changes are copied, and it starts on KVM with its UUID and MAC addresses. On VMware it is unregistered, and its files stay.`,
    downtime: (span: string) => `Expect a downtime of about ${span}, plus the guest's own shutdown and boot.`,
    unproved: (names: readonly string[]) =>
      `No test boot has shown that ${names.join(', ')} will boot on KVM.`,
    force: 'Cut the power if the guest does not shut down',
    forceMeaning: 'Needed without VMware Tools. What the guest has not written to its disks is then lost.',
  },
  cancel: {
    title: (vm: string) => `Cancel the move of ${vm}?`,
    action: 'Cancel the move',
    meaning:
      'It stays on VMware. If the switch has begun, Minime starts it again when it goes off, up to a day later. Its restore points stay.',
    ofGoBack: 'It stays on KVM, with its data. If its shutdown has begun, it is restarted.',
  },
  goBack: {
    title: (vm: string, host: string) => `Take ${vm} back to ${host}?`,
    action: 'Go back',
    meaning: (vm: string) =>
      `${vm} is shut down, by force if necessary, and starts from its old files on VMware. Only then is it removed from KVM. If the old files do not start, it starts on KVM again.`,
    loss: (moment: string, span: string) => `It loses all that it has written since ${moment} (${span}).`,
  },
  forget: {
    title: (vm: string) => `Remove ${vm} from the list?`,
    action: 'Remove from the list',
    meaning: (vmx: string) =>
      `It stays on KVM, and Minime no longer offers the way back. Its old files stay on VMware until you delete them: ${vmx}`,
    failed: 'This changes neither the VM nor its restore points.',
    stuck: (vmx: string) =>
      `Minime gives up this move. Its restore points stay, and so do its files on VMware: ${vmx}`,
    mayBeDown: 'If the VM is down, it stays down until you start or restore it.',
  },
  several: (number: number) => count(number, 'VM'),
};
