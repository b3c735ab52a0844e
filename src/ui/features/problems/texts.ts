import { count } from '../../../util/words.ts';

const screen = {
  title: 'All problems',
  context: 'All hosts',
  order: 'Worst first',
  none: 'No problems on any host.',
  noneNew: 'No new problems. The Overview lists those that admins have acknowledged.',
  unknown: 'Not up to date: some hosts are not connected.',
  openHost: 'Open host',
};

/** Buttons and links that help with a problem. */
const actions = {
  openOverview: 'Show what to do',
  showVms: 'Show VMs',
  openBackups: 'Open backups',
  showHosts: 'Show hosts',
  openVmware: 'Open VMware',
  openNotifications: 'Open notifications',
  openPriorities: 'Open priorities',
  showLog: 'Show log',
  migrate: (vms: number) => (vms === 1 ? 'Migrate the VM…' : `Migrate ${vms} VMs…`),
  showGuest: 'Show its screen',
  testAgain: 'Test again',
  testFencing: 'Test fencing…',
  testWatchdog: 'Test the watchdog…',
  fence: (host: string) => `Fence ${host}…`,
  connect: 'Connect',
  sync: (host: string) => `Sync ${host} now`,
  resume: (vms: number) => (vms === 1 ? 'Resume' : `Resume ${count(vms, 'VM')}`),
};

const updaters = {
  open: 'Leave these updates to Minime…',
  title: 'Leave these updates to Minime?',
  action: 'Write the files',
  file: (path: string, hosts: string) => `New file ${path} on ${hosts}:`,
  afterwards:
    'From now on, install these updates with "Update all hosts". Minime deletes the files when a host leaves the cluster.',
};

const acknowledge = {
  open: 'Acknowledge…',
  openOf: (problem: string) => `Acknowledge: ${problem}`,
  title: 'Acknowledge this problem?',
  action: 'Acknowledge',
  meaning:
    'It is folded away and no longer counted, on the consoles of all admins. If it gets worse, it shows again.',
  howLong: 'How long',
  day: 'For 1 day',
  week: 'For 1 week',
  untilChange: 'Until it changes',
  note: 'Note for other admins',
  noteTooLong: (most: number) => `Use ${most} characters at most.`,
};

const accept = {
  open: 'Acknowledge or accept…',
  openOf: (problem: string) => `Acknowledge or accept: ${problem}`,
  title: 'Acknowledge this problem, or accept the risk?',
  action: 'Accept',
  forGood: 'For good: accept this risk',
  meaning:
    'An acknowledged problem returns after its time. An accepted risk never expires, and the site can show “No problems” despite it. You can take either back on the Overview.',
  which: 'Accept it for',
  only: (names: string) => `Only for ${names}`,
};

const acknowledged = {
  accepted: (by: string) => `Accepted by ${by}`,
  title: (problems: number) => count(problems, 'acknowledged problem'),
  withdraw: 'Show it again',
  untilChange: (by: string) => `Acknowledged by ${by} until it changes`,
  until: (by: string, when: string) => `Acknowledged by ${by} until ${when}`,
  withNote: (text: string, note: string) => `${text}: ${note}`,
};

/** VMs that should run and are down. */
const down = {
  start: (vms: number) => (vms === 1 ? 'Start now' : `Start ${count(vms, 'VM')} now`),
  /** Follows a request to start them, since the cluster may leave them down for the same reasons. */
  requested:
    'Minime is trying again. What is still listed after some seconds cannot start for the reason given.',
  leaveOff: 'Leave off…',
  restore: (vm: string) => `Restore ${vm} from its backup`,
  leaveOffTitle: (vm: string) => `Leave ${vm} off?`,
  chooseTitle: 'Which VMs should stay off?',
  leaveOffAction: 'Leave off',
  leaveOffMeaning: 'Minime stops trying to start what you leave off. You can start it yourself at any time.',
};

export const texts = { updaters, screen, actions, accept, acknowledge, acknowledged, down };
