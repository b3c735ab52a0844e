import { asClause, count } from '../../../../util/words.ts';

export const vmViews = ['all', 'running', 'down', 'paused', 'away', 'unprotected', 'not-current'] as const;

export const vmColumns = [
  'name',
  'state',
  'protection',
  'backup',
  'platform',
  'home',
  'host',
  'memory',
  'vcpus',
  'cpu',
  'sync',
] as const;

const views: Record<VmView, string> = {
  all: 'All',
  running: 'Running',
  down: 'Down',
  paused: 'Paused',
  away: 'Away from home',
  unprotected: 'Unprotected',
  'not-current': 'Out of date',
};

const columns: Record<VmColumn, string> = {
  name: 'Name',
  state: 'State',
  protection: 'Protection',
  backup: 'Last backup',
  platform: 'Platform',
  home: 'Home',
  host: 'Runs on',
  memory: 'Memory',
  vcpus: 'vCPU',
  cpu: 'CPU',
  sync: 'Definition',
};

/** A VM in the list. */
const row = {
  choose: (vm: string) => `Select ${vm}`,
  because: (reason: string) => `because ${asClause(reason)}`,
  noReason: 'its host gives no reason',
  andMore: (reason: string, more: number) => `${reason.replace(/\.$/, '')} (and ${more} more)`,
  movedFrom: (host: string, when: string) => `moved from ${host}, ${when}`,
  away: '(away)',
  noJob: 'In no job',
};

/** The headings of the exported list. */
const csv = [
  ...['name', 'uuid', 'state', 'protection', 'home', 'runs on', 'memory (bytes)', 'vCPU'],
  ...['CPU (% of a core)', 'definition', 'platform', 'last backup'],
];

const newVm = {
  open: 'New VM…',
  title: 'Create a VM',
  meaning: 'Minime leaves this to virt-manager. Run the command on your computer.',
  host: 'Host',
  shared:
    'To fail over, a VM needs its disks in a folder that all hosts share, or local qcow2 disks and a replica.',
};

/** The list of VMs, and the controls that select among them. */
export const texts = {
  title: (cluster: string) => `Virtual machines of ${cluster}`,
  scrollable: (label: string) => `${label}, scrollable`,
  file: (cluster: string) => `vms-of-${cluster}`,
  filter: 'Filter by name, host or uuid',
  placeholder: 'Name, host or uuid',
  show: 'Show',
  view: (view: VmView, vms: number) => `${views[view]} (${vms})`,
  shown: (shown: number, all: number) => `${shown} of ${all} shown`,
  unknown: 'The VMs are not known until a host answers.',
  none: 'No virtual machines',
  noneBody: 'Create one with the tools of your hypervisor, or import one. It appears here within seconds.',
  noMatch: 'No VMs match the filter',
  hidden: (vms: number) => `The filter hides ${count(vms, 'VM')}.`,
  clear: 'Clear the filter',
  columnChoice: 'Columns',
  chooseAll: 'Select all VMs in this list',
  details: 'Details',
  actions: 'Actions',
  columns,
  row,
  csv,
  newVm,
};

export type VmView = (typeof vmViews)[number];
export type VmColumn = (typeof vmColumns)[number];
