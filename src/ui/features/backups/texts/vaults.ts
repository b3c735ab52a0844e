import { type VaultRetention } from '../../../../contract/backups/vault.ts';
import { type SpareDisk } from '../../../../contract/backups/vaultWork.ts';
import { count, formatBytes } from '../../../../util/words.ts';
import { type Provider } from '../../../../vault/setup/providers.ts';

export const vaults = {
  title: 'Vaults',
  why: 'Root on any host can delete the backups in a repository. A vault keeps encrypted copies elsewhere, and locks them if its store can.',
  add: 'Set up a vault',
  open: 'Open a vault',
  afterInstalling: 'The copies are in a vault: install Minime, then open it',
  columns: {
    name: 'Name',
    state: 'State',
    keeps: 'Set to keep',
    stored: 'Stored',
    actions: 'Actions',
  },
  modes: { locked: 'Locked', unlocked: 'Can be deleted from the hosts', 'read-only': 'Only for reading' },
  bypassed: 'Not locked',
  unconfirmed: 'Lock not confirmed',
  probed: (moment: string | undefined, isMachine: boolean) =>
    moment === undefined
      ? 'No weekly probe of its lock has passed yet.'
      : `Last probe, ${moment}: a locked object could not be deleted${isMachine ? ', and no host could log in there' : ''}.`,
  checked: (moment: string | undefined) =>
    moment === undefined
      ? 'Its objects have not been checked yet.'
      : `Last check of its list of objects: ${moment}.`,
  atRisk: 'Needs attention',
  unplugged: 'No disk is plugged in',
  noJob: 'No job copies to it.',
  keeps: ({ days, months }: VaultRetention) =>
    `${count(days, 'day')}${months === 0 ? '' : `, one a month for ${count(months, 'month')}`}`,
  disk: (uuid: string, isIn: boolean, moment: string | undefined) =>
    `Disk ${uuid}${isIn ? ' (plugged in)' : ''}: ${moment === undefined ? 'not known to have all VMs' : `copies up to ${moment}`}`,
  watched: (moment: string) => `Last listing by this console: ${moment}.`,
  notWatched: 'This console does not watch it.',
  unknownToHosts: 'The hosts do not have this vault any more',
  change: 'Change',
  watch: 'Watch',
  unwatch: 'Stop watching',
  of: (action: string, name: string) => `${action}: the vault ${name}`,
  removal:
    'The hosts forget its keys, and extend no more locks. Only its recovery sheet opens it then. Its objects stay, and cost money until you delete them.',
  onOwnSheet: 'copies until their dates. The key is on the sheet of that vault',
  byDates: 'Each copy in the vault has a date, and Minime deletes none earlier.',
  onlyCopies: 'A vault takes only copies of another repository.',
  pauseAt: 'Pause at',
  pauseHelp: 'Optional, e.g. 07:00. An unfinished copy continues at the next start.',
  checks: {
    no: 'No',
    blocks: 'Each week, download and check 1 % of the data',
    boot: 'The same, and start each VM from the vault without a network',
  },
};

export const vaultDialog = {
  titles: { new: 'Set up a vault', open: 'Open a vault', change: 'Change the vault' },
  what: {
    new: 'Each day, the latest restore points go there, compressed and encrypted.',
    open: 'With its recovery sheet, these hosts can restore from it.',
    change: 'Locks that are set stay as they are.',
  },
  check: 'Check the store',
  save: (isLocked: boolean) => (isLocked ? 'Save, and lock copies' : 'Save'),
  back: 'Change the settings',
  where: 'Where',
  places: {
    s3: 'Another S3 server',
    machine: 'A Linux machine, over SSH',
    usb: 'USB disks in turn',
    folder: 'A mounted folder',
  },
  embedded: 'The embedded cluster has a simulated bucket with object lock.',
  name: 'Name',
  nameTaken: 'A repository has this name already.',
  bucket: 'Bucket',
  badBucket: 'Enter only its name: letters, digits, dots and hyphens.',
  bucketHelp: 'Create it with object lock, and without lifecycle rules.',
  address: 'Address',
  addressHelp: {
    s3: 'https://s3.example.com/BUCKET, with object lock',
    machine: 'ssh://USER@MACHINE/FOLDER. It needs Node.js, and no host may have another login there.',
    folder: 'It is encrypted, but not locked.',
  },
  region: 'Region',
  accessKey: 'Access key ID',
  secretKey: 'Secret key',
  stays: 'Empty: it stays as it is.',
  permissions: 'The least permissions of that key',
  copyPolicy: 'Copy the policy',
  uncapped: 'Leave out the cap on locks',
  uncappedHelp: 'For a store that refuses the policy, or then extends no lock.',
  facts: ({ locks, billed }: Provider) => [`Object lock: ${locks}`, `Billed: ${billed}`],
  network: 'Proxy and certificate',
  proxy: 'Proxy',
  proxyHelp: 'Optional: http://USER:PASSWORD@SERVER:PORT',
  certificate: 'Certificate',
  certificateHelp:
    'Needed only if no public CA has signed it: the certificate of the server or of your CA, in PEM.',
  clearNetwork: 'Forget the stored proxy and certificate',
  disks: 'Disks',
  disksHelp: 'Plug in disks that have a file system. Nothing is formatted. Others can be added later.',
  diskLabel: ({ label, path, size, host }: SpareDisk & { host: string }) =>
    `${label ?? path}, ${formatBytes(size)}, on ${host}`,
  lookAgain: 'Look again',
  noDisk: 'Choose at least one disk.',
  missing: 'Fill this in.',
  keep: 'Keep and lock',
  days: 'Each copy, days',
  months: 'One a month, months',
  upload: 'Upload of all hosts',
  uploadUnit: 'Mbit/s; 0: no limit',
  from: 'Copy from',
  jobName: (name: string) => `Copy to ${name}`,
  rotates: 'Give the hosts new keys',
  rotatesHelp:
    'Enter a new access key too. After an intrusion, first replace the cluster key: see the guide.',
  sheetKey: 'Key on the recovery sheet',
  sheetKeyHelp: 'It begins with AGE-SECRET-KEY-1. It reaches no host.',
  intruder: 'Since when may an intruder have been on a host?',
  intruderHelp:
    'A date such as 2026-12-17, or "none". Later points are marked, since an intruder could have made them.',
  noIntruderDay: 'Enter a day that the calendar has, such as 2026-12-17, or "none".',
  proofs: 'Fingerprints',
  proofsHelp: 'Optional: paste a backup summary from before the intrusion. Its points then count as genuine.',
  noProofs: 'This text has no fingerprint.',
  readOnly: 'Only read: to try a recovery while the old hosts still copy',
  sheet: 'Recovery sheet',
  sheetWhy:
    'If the hosts are lost, only this sheet opens the copies. Minime does not keep it. Print it, and put it where an intruder cannot get.',
  sheetFacts: (name: string, region: string | undefined, retention: VaultRetention) =>
    `name: ${name}; ${region === undefined ? '' : `region: ${region}; `}keeps ${vaults.keeps(retention)}`,
  saveSheet: 'Save the sheet',
  typeBack: 'Type the key from the sheet',
  mistyped: 'This is not the key of that sheet.',
  watchTitle: (name: string) => `Watch the vault ${name}`,
  watchRule: (address: string, days: number) =>
    `Each VM in ${address} must have a copy of the last ${days} days.`,
  retired: (vm: string) => `${vm} is retired, and needs no more copies`,
  watchWhat:
    'Hosts that were taken over can stop copying, and report that all is well. So this console reads the bucket itself while it runs, with a key that can read no copy. Save this again after you change the schedule.',
};
