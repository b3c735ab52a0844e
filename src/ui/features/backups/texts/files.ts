import { count } from '../../../../util/words.ts';

/** The files in a restore point. */
export const files = {
  title: (vm: string, moment: string) => `Files of ${vm} as of ${moment}`,
  opening: 'Opening the restore point',
  openingWhat: (host: string) =>
    `${host} starts a small virtual machine to read the file systems. This takes up to a minute.`,
  install: (host: string) => `Install it on ${host}`,
  installing: (host: string) =>
    `${host} installs libguestfs from its package sources. This takes some minutes.`,
  tryAgain: 'Try again',
  openAgain: 'Open it again',
  restore: 'Restore…',
  close: 'Close',
  download: 'Download',
  selected: (items: number) => `${count(items, 'item')} selected`,
  volumes: 'File systems',
  noVolumes: 'No file system was found',
  noVolumesHint: 'The disks may be empty or fully encrypted. Restore the VM to see what is on them.',
  volumeColumns: { name: 'File system', label: 'Label', type: 'Type', size: 'Size' },
  encrypted: 'encrypted: only the VM can open it',
  folder: 'Folder',
  reading: 'Reading the folder',
  empty: 'This folder is empty.',
  table: 'Files',
  columns: { name: 'Name', size: 'Size', changed: 'Changed' },
  selectAll: 'Select all',
  select: (name: string) => `Select ${name}`,
  link: 'link',
  unreadable: 'not available here',
  special: 'device, pipe or socket',
  more: (entries: number) => `Show more (${entries})`,
  notListed: (entries: number) =>
    `${count(entries, 'entry', 'entries')} more ${entries === 1 ? 'is' : 'are'} not listed. Download the whole folder to get everything.`,
};

export const download = {
  cancelled: (title: string) => `${title}: cancelled`,
  progress: (title: string, detail: string) => `${title}: ${detail}`,
  starting: 'starting',
  savedAs: (path: string) => `Saved as ${path}`,
  copyPath: 'Copy path',
  cancel: 'Cancel the download',
};
