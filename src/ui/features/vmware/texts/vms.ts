import type { VmwareAction } from '../../../../contract/host-api/vmwareCalls.ts';
import { count } from '../../../../util/words.ts';

export const vms = {
  title: 'VMs on VMware',
  none: 'These hosts have no VMs.',
  noMatch: 'No VM matches.',
  filter: 'Find a VM on VMware',
  placeholder: 'Name or host',
  page: (page: number, pages: number) => `Page ${page} of ${pages}`,
  pages: 'Pages of VMs',
  summary: (on: number, all: number) => `${on} of ${all} running`,
  columns: {
    name: 'VM',
    power: 'State',
    host: 'Host',
    size: 'Size',
    backup: 'Backup',
    failover: 'Fails over to',
    actions: 'Actions',
  },
  power: { on: 'Running', off: 'Off', suspended: 'Suspended' },
  invalid: 'Invalid',
  was: (power: string) => `Was ${power.toLowerCase()}`,
  size: (vcpus: number, memory: string, disks: string) =>
    `${count(vcpus, 'vCPU')}, ${memory}, disks ${disks}`,
  noJob: 'No job',
  actionsOf: (vm: string) => `Actions for ${vm}`,
  actions: {
    start: 'Start',
    'shut-down': 'Shut down',
    'force-off': 'Force off',
    'track-changes': 'Track changes',
  } satisfies Record<VmwareAction, string>,
  working: {
    start: 'Starting',
    'shut-down': 'Shutting down',
    'force-off': 'Forcing off',
    'track-changes': 'Switching tracking on',
  } satisfies Record<VmwareAction, string>,
  needsTools: 'Needs VMware Tools in the guest',
  dismiss: 'Dismiss',
};

export const confirm = {
  'shut-down': {
    title: (vm: string) => `Shut down ${vm}?`,
    meaning: () => 'VMware Tools ask the guest to shut down. It stays off until you start it.',
  },
  'force-off': {
    title: (vm: string) => `Force off ${vm}?`,
    meaning: () => 'Its power is cut. What the guest has not written to its disks is lost.',
  },
  'track-changes': {
    title: (vm: string) => `Track the changes of ${vm}?`,
    meaning: (restarts: boolean) =>
      `Backups then read only the blocks that have changed. ${restarts ? 'Under the free licence, it is shut down and started again for this.' : 'It is not restarted.'}`,
  },
};
