import { actionWords } from '../../../../contract/vm/vmPower.ts';
import type { VmAction } from '../../../../health/inventory/inventoryVm.ts';
import { count } from '../../../../util/words.ts';
import { takes } from '../../host-choice/texts.ts';

const actions: Readonly<Record<VmAction, string>> = {
  ...actionWords,
  migrate: 'Migrate',
  'start-on': 'Start on',
  replicate: 'Replica',
  'track-changes': 'Track changes',
  'move-to-kvm': 'Move to KVM',
  'kvm-fallback': 'Failover to KVM',
};

const menu = {
  /** The dots announce a dialog. */
  asksFirst: (action: VmAction) => `${actions[action]}…`,
  some: (vms: number, all: number) => `${vms} of ${all} VMs`,
  none: 'No actions',
  noneBecause: 'The state of the VM is not known for certain.',
  title: 'Actions',
  titleOf: (vms: number) => `Actions (${vms})`,
  of: (vm: string) => `Actions for ${vm}`,
  ofChosen: (vms: number) => `Actions for ${count(vms, 'selected VM')}`,
  screen: 'Screen',
  console: 'Serial console',
};

/** What is lost by an action. Actions without an entry need no confirmation. */
const losses: Partial<Record<VmAction, string>> = {
  'track-changes': 'Backups then read only the blocks that have changed.',
  reboot: 'The guest closes its programs and boots again. Anyone using it is disconnected until it is back.',
  'force-off':
    'This is like pulling the power cable: what the guest has not yet written to its disks is lost. A VM that is forced off stays off until someone starts it.',
};

/** The same for actions that need confirmation only if they stop several VMs. */
const lossesOfSeveral: Partial<Record<VmAction, string>> = {
  'shut-down': 'Everyone using them is disconnected. They stay off until someone starts them.',
  pause: 'They stop responding until someone resumes them.',
};

const confirm = {
  answer: (action: VmAction, vms: string) =>
    `${actions[action]}${action === 'track-changes' ? ' of' : ''} ${vms}`,
  restarts: 'Under the free licence, it is shut down and started again for this.',
  vms: (vms: number) => count(vms, 'VM'),
  list: 'VMs',
  on: (host: string) => `on ${host}`,
  losses,
  lossesOfSeveral,
};

const start = {
  title: (vm: string) => `Start ${vm}`,
  meaning: 'From then on the cluster keeps it running.',
  meaningOfSaved: (home: string, when: string) =>
    `It starts from its definition as ${home} saved it, ${when}. From then on the cluster keeps it running.`,
  action: 'Start',
  on: 'On host',
  cannot: (obstacle: string) => `Cannot take it: ${obstacle}.`,
  hasRoom: 'Has room for it.',
  possible: (concern: string) => `Possible, but ${concern}.`,
  tried: 'A trial start there succeeded.',
};

/** Starting several VMs at once. */
const startVms = {
  title: (vms: number) => `Start ${vms} VMs`,
  meaning: 'From then on the cluster keeps them running.',
  onHost: (host: string, vms: readonly string[]) => `${host}: ${vms.join(', ')}`,
  takes,
  refusal: (vm: string, reason: string) => `${vm} stays off: ${reason}.`,
};

/** Actions on VMs that are in progress or have failed. */
const results = {
  cancel: 'Cancel',
  cancelling: 'Cancelling',
  waiting: 'waiting',
  failed: (title: string) => `${title}: failed`,
  someFailed: (title: string, vms: number) => `${title}: ${vms} failed`,
  dismiss: 'Dismiss',
  more: (vms: number) => `${vms} more under Activity`,
  forceOff: (vm: string) => `Force off ${vm}…`,
};

export const texts = { actions, menu, confirm, start, startVms, results };
