import type { BackupJob, ChosenVms, Retention } from '../../../../contract/backups/backup.ts';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { count, firstOf } from '../../../../util/words.ts';

const { least, most } = backupDefaults.perHost;

export const jobs = {
  title: 'Jobs',
  table: 'Backup jobs',
  add: 'Add job',
  none: 'None: VMs are backed up only on request.',
  columns: { name: 'Name', vms: 'VMs', schedule: 'Schedule and retention', actions: 'Actions' },
  to: (repository: string) => `to ${repository}`,
  copies: (from: string, to: string) => `copies from ${from} to ${to}`,
  noVm: 'It chooses no VM.',
  held: (points: number) => `It would delete ${count(points, 'restore point')} that it did not make.`,
  review: 'Review…',
  reviewTitle: (job: string) => `Let ${job} delete restore points that it did not make?`,
  reviewAction: 'Let it delete them',
  reviewMeaning: (retention: string) =>
    `They are from another installation, or were made by hand. The job keeps ${retention}, so its next backups would delete these, and later ones as they age. To keep them, edit the job to keep more, or keep single points.`,
  edit: 'Edit',
  editJob: (job: string) => `Edit ${job}`,
  remove: 'Remove',
  removeJob: (job: string) => `Remove ${job}`,
  removalTitle: (job: string) => `Remove the backup job ${job}?`,
  removalMeaning: 'Its VMs are no longer backed up on a schedule. Their restore points are kept.',
};

export const perHost = {
  open: (chosen: number | undefined) =>
    `${chosen === undefined ? `${least} to ${most} VMs` : count(chosen, 'VM')} at a time on each host`,
  title: 'Backups at a time on each host',
  meaning:
    'They share the speed limit of their job. A host runs fewer if it is short of memory, or if the limits of the repository allow no more.',
  automatic: `Follow the host's cores: one VM for every two, from ${least} to ${most}`,
  number: 'VMs at a time',
  save: 'Save',
};

export const job = {
  newTitle: 'Add backup job',
  title: (job: string) => `Backup job ${job}`,
  what: 'VMs without a restore point in the repository are backed up right away.',
  add: 'Add job',
  save: 'Save',
  name: 'Name',
  nameOfFirst: 'All VMs',
  backUp: 'Back up',
  backUpVms: 'VMs',
  copiesOf: (repository: string) => `Restore points in ${repository}, as copies`,
  to: 'To',
  repository: (name: string, place: string) => `${name}, ${place}`,
  which: 'Which VMs',
  choices: {
    all: { label: 'All VMs', description: 'Includes new VMs. You can exclude some.' },
    only: { label: 'Selected VMs', description: 'New VMs are not included.' },
    named: {
      label: 'VMs by name',
      description: 'VMs whose name matches a pattern, e.g. web-*. Includes new VMs.',
    },
  } satisfies Record<ChosenVms['kind'], { label: string; description: string }>,
  exclude: 'Exclude',
  names: 'Names',
  namesHelp: '* stands for any text, ? for one character. Divide several patterns by commas.',
  matched: (names: readonly string[]) =>
    names.length === 0 ? 'No VM has such a name now.' : `Now: ${firstOf(names, 5)}.`,
  freeze: 'Freeze the file systems for the moment of the restore point',
  freezeHelp: 'Needs the guest agent. Without it, a restore point is like a disk after a power cut.',
  trackInMemory: 'Track the changes of raw disks, and of VMs with snapshots',
  trackInMemoryHelp:
    'On KVM. libvirt then marks the running VM as tainted, which prevents nothing, but which some vendors do not support. Without it, each backup reads such disks whole.',
  howOften: 'How often',
  rhythms: { 1: 'Once a day', 2: 'Every 12 hours', 4: 'Every 6 hours', 6: 'Every 4 hours', 24: 'Every hour' },
  at: 'At',
  startingAt: 'Starting at',
  atHelp: 'In the time zone of the hosts, e.g. 02:00. Missed backups are caught up.',
  latestStart: 'Latest start',
  latestStartHelp:
    'Leave empty for no limit. With 06:00, for example, a late backup waits for the next night.',
  on: 'On',
  keep: 'Keep',
  kept: {
    last: 'Last',
    days: 'Days',
    weeks: 'Weeks',
    months: 'Months',
    years: 'Years',
  } satisfies Record<keyof Retention, string>,
  keepPart: (part: string) => `Keep, ${part}`,
  keepHelp:
    'The most recent restore points, plus the last one of each day, week, month and year, for as many as you enter. Nothing is deleted while backups fail.',
  keepsOne:
    'This keeps only the latest restore point. If damage in a VM is noticed after its next backup, there is no earlier state to go back to.',
  speed: 'Speed',
  limit: 'Maximum MiB that a backup reads per second; 0 for no limit',
  limitUnit: 'MiB per second at most on each host, to spare the VMs; 0 for no limit',
  check: 'Weekly check of the latest restore point',
  checks: {
    no: 'None',
    blocks: 'Verify it: compare all blocks with what was backed up',
    boot: 'Verify it, and test whether it boots',
  } satisfies Record<BackupJob['verify'], string>,
};

export const leftOutDisks = {
  title: 'Leave out disks',
  help: 'Tick the disks that need no backup. Every restore point names what it lacks.',
  none: 'No VM of this job has a second disk.',
  list: 'Disks to leave out',
  find: 'Find a disk by its VM, name or file',
  disk: (vm: string, disk: string) => `${vm}: ${disk}`,
  namesake: (vm: string, host: string) => `${vm} on ${host}`,
  everyVm: 'Every VM',
  notListed: 'No host reports this disk now.',
};

function chosenVms(vms: ChosenVms): string {
  if (vms.kind === 'only') return count(vms.vms.length, 'selected VM');
  if (vms.kind === 'named') return `the VMs named ${vms.pattern}`;
  return vms.except.length === 0 ? 'all VMs' : `all VMs but ${vms.except.length}`;
}

/** The job that comes with the first repository. */
export const firstJob = {
  vms: (vms: ChosenVms, disks: number) =>
    `${chosenVms(vms)}${disks === 0 ? '' : `, without ${count(disks, 'disk')},`}`,
  summary: (vms: string, schedule: string, retention: string) =>
    `Minime backs up ${vms} ${schedule.replace(/^(?!every)/, 'on ')}. It keeps ${retention}.`,
  incomplete: 'A setting below is missing or not valid.',
  change: 'Change the VMs, the schedule or the retention',
  changeSchedule: 'Change the schedule',
};

/** What is wrong with a field of a job. */
export const jobProblems = {
  sameRepository: 'Choose a different repository than the one that restore points are copied from.',
  firstAt: 'Enter a time, e.g. 02:00.',
  until: 'Enter a time, e.g. 06:00.',
  nameTaken: 'There is already a job with this name.',
  noDiskLeft: (vm: string) => `That leaves no disk of ${vm}. Keep one, or take the VM out of the job.`,
  invalid: 'This is not valid.',
};
