import type { Connection } from '../../../../contract/console-api/inventory.ts';

export const problems = { title: 'What is wrong right now' };

export const load = {
  title: 'Load',
  now: (cpu: string, free: string) => `CPU ${cpu}, ${free} of memory free. Charts begin once it is set up.`,
  unknown: 'It is not known yet.',
  notConnected: (host: string) => `${host} records its own load. Connect to it to see the charts.`,
};

export const connection = {
  title: 'Connection',
  state: 'State',
  address: 'Address',
  key: 'Key file',
  rootAccess: 'Root access',
  privileges: {
    root: 'logged in as root',
    sudo: 'sudo without a password',
    'sudo-password': 'sudo with a password',
    none: 'none: deployment is not possible',
  } satisfies Record<NonNullable<Connection['privilege']>, string>,
  readOnly: 'none: this host is read-only here',
  program: 'Host program',
  version: (version: string) => `vmcl ${version}`,
  lastError: 'Last error',
  attemptFailed: (attempt: number) => `Attempt ${attempt} failed.`,
  nextTry: (span: string) => `Next try in ${span}.`,
  tryingNow: 'Trying now.',
};

export const system = {
  title: 'System',
  none: 'Available once the host is set up.',
  hostName: 'Host name',
  distribution: 'Distribution',
  kernel: 'Kernel',
  hypervisor: 'Hypervisor',
  booted: 'Booted',
  machineId: 'Machine ID',
};

export const links = {
  title: 'Heartbeat links',
  none: 'Corosync reports no links.',
  table: 'Heartbeat links of this host',
  columns: { link: 'Link', to: 'To', state: 'State', average: 'Average', worst: 'Worst' },
  from: (address: string) => `from ${address}`,
  connected: 'connected',
  down: 'down',
};

export const disks = {
  title: 'Quorum disks mounted here',
  titleBefore: 'Quorum disks last mounted here',
  purpose: 'They hold VM definitions and have no vote.',
  none: 'None. The definitions of its VMs are not saved anywhere.',
  home: 'Home',
  own: (host: string) => `${host} (its own)`,
  takenOver: (host: string) => `${host}, taken over`,
  source: 'Source',
  used: 'Used',
  useOf: (host: string) => `Use of the quorum disk of ${host}`,
  mode: 'Mode',
  readOnly: 'read-only',
  readWrite: 'read and write',
  lastSync: 'Last sync',
  definitions: 'Definitions',
  current: (current: number, all: number) => `${current} of ${all} current`,
  wereCurrent: (current: number, all: number) => `${current} of ${all} were current`,
};

export const vms = {
  title: 'Virtual machines',
  all: 'All VMs',
  notSetUp: 'They are not known yet.',
  running: (vm: string) => `${vm} (running)`,
  none: 'No VMs are defined on this host.',
  table: (host: string) => `Virtual machines of ${host}`,
  columns: {
    name: 'Name',
    state: 'State',
    memory: 'Memory',
    vcpus: 'vCPU',
    cpu: 'CPU',
    protection: 'Protection',
    host: 'Host',
  },
  more: (vms: number) => `and ${vms} more`,
};

/** For a host that is not connected. */
export const was = (state: string): string => `was ${state}`;

export const selfTest = {
  title: 'Self-test',
  purpose: 'Takes about a minute, on a tiny VM of its own. Your VMs are not touched.',
  start: 'Test this host',
  cancel: 'Cancel the test',
  never: 'not run yet',
  passed: 'passed',
  failed: 'failed',
  skipped: 'skipped',
  incomplete: 'passed in part',
  running: (step: string) => `Testing: ${step}`,
  copy: 'Copy the report, without names',
};
