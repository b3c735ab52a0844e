import { count } from '../../../../util/words.ts';

/** The page with the backups of a cluster. */
export const page = {
  title: (cluster: string) => `Backups of ${cluster}`,
  context: 'Cluster',
  setBy: (admin: string) => `Set by ${admin}`,
  notManaged: 'This cluster was not deployed by Minime',
  notManagedWhy: 'Minime backs up VMs only in clusters that it deployed.',
  reading: 'Reading the backups',
  notConnected: 'No host of this cluster can be reached',
  notConnectedHint: 'Its backups are shown as soon as one responds.',
  none: 'No VMs are backed up',
  why: 'High availability protects against host failures, not against lost disks, broken guests or mistakes. Minime backs up running VMs, copies only what changed, and keeps each restore point as a plain disk image.',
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
    age: 'Age',
    stored: 'Size',
    points: 'Restore points',
    actions: 'Actions',
  },
  due: 'The next backup is due now',
  next: (moment: string) => `Next backup ${moment}`,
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
};

/** VMs that exist only in the repositories. */
export const lostVms = {
  title: 'Only in backups',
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
