import { addDays, format } from 'date-fns';
import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import { count, firstOf } from '../../../../util/words.ts';

const dateIn = (days: number, now: number): string => format(addDays(now, days), 'd MMM yyyy');

export type PlaceKind = 'folder' | 'disk' | 'machine';

export const repositories = {
  title: 'Repositories',
  table: 'Backup repositories',
  add: 'Add repository',
  columns: { name: 'Name', state: 'State', space: 'Space', place: 'Place', actions: 'Actions' },
  setUpAgain: 'Set up again',
  setUpAgainNamed: (repository: string) => `Set up again: ${repository}`,
  remove: 'Remove',
  removeNamed: (repository: string) => `Remove the repository ${repository}`,
  inUse: 'A job still uses it.',
  notChecked: 'Not checked yet',
  unusable: 'Cannot be used',
  good: 'Available',
  unwritable: 'For restores only',
  notOnAll: 'Not on all hosts',
  missingOn: (hosts: readonly string[]) => `Missing on ${hosts.join(', ')}.`,
  heldBy: (host: string) => `Held by ${host}.`,
  heldByNone: 'Held by no host.',
  complete: 'Each restore point is complete.',
  chained: 'Restore points build on earlier ones.',
  used: (repository: string) => `Space used in ${repository}`,
  free: (part: string) => `${part} free`,
  /** `days` is undefined if the repository will not be full for years. */
  growth: (perDay: string, days: number | undefined, now: number) => {
    const grows = `The repository grows by ${perDay} a day`;
    if (days === undefined) return `${grows}.`;
    const left = days === 0 ? 'less than a day' : `about ${count(days, 'day')}, on ${dateIn(days, now)}`;
    return `${grows}, and will be full in ${left}.`;
  },
  toCome: (size: string, fits: boolean) =>
    `The retention will keep up to ${size} more${fits ? '' : ', which may not fit'}.`,
  stable: 'The repository does not grow: as much is deleted as backups add.',
  useOverTime: (repository: string, first: string) =>
    `Use of ${repository} over time, from ${first} on, with a forecast`,
  fullOn: (days: number, now: number) => `full on ${dateIn(days, now)}`,
  capacity: (size: string) => `size ${size}`,
};

export const newRepository = {
  first: 'Set up backups',
  firstWhat:
    'The hosts back up your VMs automatically, even when Minime is closed. The first backup of each VM starts right away.',
  firstAlone:
    'The host backs up all its VMs by itself, even when Minime is closed. The first backup of each VM starts right away.',
  recoveryWhat: 'Name the place that has the backups. Next you choose which of its VMs come back.',
  noRepository: (folder: string) => ({
    message: `There is no backup repository in ${folder}.`,
    remedy: 'Mount its storage, and name the folder that has README.txt in it.',
  }),
  another: 'Add repository',
  anotherWhat: 'A place for restore points that all hosts can use.',
  besideVms: 'This is the storage of the VMs',
  besideVmsMeaning: (vms: readonly string[]) =>
    `The disks of ${firstOf(vms, 5)} are on the same file system. If it is lost, so are their backups, and if backups fill it, the VMs stop.`,
  unwritableMeaning: 'You can restore from it, but no backup can be made there.',
  anyway: 'Use it anyway',
  name: 'Name',
  nameOfFirst: 'Backups',
  nameMissing: 'Enter a name.',
  nameTaken: 'There is already a repository with this name.',
};

/** Where to create a repository. */
export const place = {
  where: 'Where',
  kinds: {
    folder: {
      label: 'Storage that all hosts have mounted',
      description: 'E.g. an NFS export. VMs can run straight from their restore points.',
    },
    disk: {
      label: 'A disk or LUN',
      description:
        'One that all hosts see. Minime formats it, and one host holds it for all; if that host fails, another one takes it over.',
    },
    machine: {
      label: 'A machine over SSH',
      description:
        'A NAS or any other Linux machine. Its backups survive the loss of the storage of your VMs.',
    },
  } satisfies Record<PlaceKind, { label: string; description: string }>,
  folderAlone: {
    label: 'A disk or share that the host has mounted',
    description:
      'A second disk, a USB disk or an NFS export. While it is missing, you are told, and nothing is written in its place.',
  },
  folderHereAlone:
    'On that disk or share, ideally not where the VMs are. It is created if it does not exist.',
  address: 'Address',
  addressHelp:
    'A name or IP address that the hosts can reach too. The machine needs Node.js 18.19 or newer, and qemu-utils.',
  user: 'User',
  userHelp: 'Any account that can write to the folder. Leave empty to use ~/.ssh/config or your own name.',
  port: 'Port',
  portHelp: 'Leave empty to use ~/.ssh/config or 22.',
  folder: 'Folder',
  folderToOpen: 'If the repository is not listed, mount its disk or share, or type its folder.',
  folderThere:
    'On that machine. It is created if it does not exist. Minime logs in once to set it up; the hosts get a key for this folder only.',
  folderEmbedded:
    'On the shared storage, below /shared. Embedded hosts have no disks for backups, and cannot reach other machines.',
  folderHere:
    'On storage that all hosts have mounted, ideally not where the VMs are. It is created if it does not exist.',
};

/** A disk that one host holds for all hosts. */
export const disk = {
  title: 'Disk',
  looking: 'Looking for disks that all hosts see',
  lookAgain: 'Look again',
  none: 'No disk can be used',
  noneHint:
    'It must be a whole disk of at least 1 GiB that all hosts see, and that is empty and not in use. Connect one to all hosts, then choose "A disk or LUN" again.',
  missing: 'Choose a disk.',
  holds: {
    nothing: 'Empty',
    backups: 'Holds Minime backups, which are kept',
  } satisfies Record<SharedDisk['holds'], string>,
  /** In lower case. */
  confirmations: { nothing: 'erase', backups: 'take over' } satisfies Record<SharedDisk['holds'], string>,
  type: (word: string) => `Type "${word}" to confirm`,
  notTyped: (word: string) => `Type "${word}".`,
  warning: {
    nothing: {
      title: (name: string) => `${name} will be erased`,
      text: 'It looks empty on all hosts. Make sure that nothing outside this cluster uses it.',
    },
    backups: {
      title: (name: string) => `${name} must not be in use by another cluster`,
      text: 'Its backups are kept. If a host of another cluster still has it mounted, the two clusters will destroy them.',
    },
  } satisfies Record<SharedDisk['holds'], { title: (name: string) => string; text: string }>,
};

/** Hosts that do not see a new repository. */
export const missing = {
  title: (hosts: readonly string[], kind: PlaceKind) =>
    `${hosts.join(', ')} ${kind !== 'folder' ? 'cannot reach' : hosts.length === 1 ? 'does not have' : 'do not have'} this repository`,
  meaning: 'VMs are not backed up while they run there.',
  remedies: {
    machine: 'Open the SSH port of that machine to them, or use it anyway.',
    disk: 'Check the heartbeat networks between the hosts, or use it anyway.',
    folder: 'Mount the same storage under the same path on all hosts, or use it anyway.',
  } satisfies Record<PlaceKind, string>,
  reason: (host: string, reason: string) => `${host}: ${reason}`,
  silent: 'it is not responding',
  noFolder: 'the folder does not exist',
  another: 'it has a different repository there',
  notMounted: 'its storage is not mounted in this folder',
};

export const slow = {
  title: (rate: string) => `This storage is slow: the hosts could write only ${rate} per second`,
  meaning: (time: string) =>
    `The first backup of 100 GiB would take about ${time}. Later ones write only what changed.`,
};

/** Restore points that this cluster has not signed. */
export const foreign = {
  title: (vms: number) =>
    `This repository has restore points of ${count(vms, 'VM')} that were not signed here`,
  why: 'They are probably from another installation of Minime, or from an earlier one. Minime signs restore points so that no one can tamper with them unnoticed.',
  trust: 'Trust them',
  trustMeaning:
    'You can then restore them, and new backups continue from them. No job deletes one before it has asked you. Do this only if no one else could write to this storage, and no intruder was on the hosts that did.',
  untrusted: {
    message: 'Minime restores no VM from restore points that you do not trust.',
    cause: 'A forged one could give an intruder root on the host.',
    remedy: 'Tick "Trust them" if they are safe. After an intrusion, open a vault instead.',
  },
};

export const removal = {
  title: (repository: string) => `Remove the repository ${repository}?`,
  action: 'Remove',
  meaning: (place: string) =>
    `The hosts stop using it. Everything in ${place} is kept, and you can add it again with all its restore points.`,
  removeKey: (machine: string) => `Remove the key of the hosts from ${machine}`,
  removeKeyMeaning:
    'Minime logs in there, and removes its program too. Clear this if the machine no longer exists.',
};

/** What a repository takes from all hosts together. */
export const limits = {
  open: 'Limits',
  ofRepository: (repository: string) => `Limits of ${repository}`,
  meaning:
    'For the backups and copies of all hosts together. Others wait for their turn. No host takes more than its share of this number.',
  atOnce: 'Backups at a time, of all hosts',
  together: 'Rate of all together',
  compress: 'Compress new restore points',
  compressMeaning:
    'They take about a third of the space, and more processor time. On XFS and btrfs they are never compressed.',
  unit: 'MiB per second at most; 0 for no limit but that of each job',
  save: 'Save',
};

export const renewal = {
  title: (repository: string) => `Set up ${repository} again?`,
  action: 'Set up again',
  meaning: (machine: string) =>
    `Minime logs in to ${machine} and renews its program, the key of the hosts, and the host key by which they identify that machine. All restore points are kept.`,
};
