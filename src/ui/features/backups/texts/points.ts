import type { BootReport } from '../../../../contract/backups/backupWork.ts';

/** The page with the restore points of a VM. */
export const points = {
  title: (vm: string) => `Restore points of ${vm}`,
  context: 'Backups',
  noRepository: (repository: string) => `There is no repository ${repository}`,
  noRepositoryHint: 'It may have been renamed: see Backups.',
  notConnected: 'No host that has this repository can be reached',
  notConnectedHint: (vm: string, place: string) =>
    `The restore points of ${vm} are in ${place}. They can be read without Minime too: see README.txt there.`,
  reading: 'Reading the restore points',
  backUp: 'Back up now',
  copy: 'Copy now',
  verifyAll: 'Verify all',
  downloads: {
    all: (vm: string) => `Verify all restore points of ${vm}?`,
    verify: (moment: string) => `Verify the restore point of ${moment}?`,
    testBoot: (moment: string) => `Test whether the restore point of ${moment} boots?`,
    start: 'Download and start',
    unknown:
      'This downloads data from the vault, and the provider may bill for that. This host does not report how much.',
  },
  showChanges: 'Show changes',
  tryAgain: 'Try again',
  none: 'No restore points yet',
  noneHint: 'The first backup reads the whole VM, later ones only what changed.',
  deletionTitle: (moment: string) => `Delete the restore point of ${moment}?`,
  deletion: 'Delete',
  deletionMeaning: (vm: string) =>
    `${vm} can no longer be restored to this moment. The other restore points are kept.`,
};

/** One restore point in the table. */
export const point = {
  columns: {
    taken: 'Taken',
    state: 'State',
    changes: 'Disk changes since the previous one',
    stored: 'Stored',
    actions: 'Actions',
  },
  on: (host: string) => `on ${host}`,
  kept: 'kept',
  usedBy: (vms: readonly string[]) => `In use by ${vms.join(', ')}`,
  readInFull: (reason: string) => `Read in full: ${reason}`,
  readVia: (via: string) =>
    `Read ${{ nfc: 'over NFC', clone: 'over SSH, from a clone on the datastore', ssh: 'over SSH', hashes: 'over SSH, only the blocks whose hashes differ' }[via] ?? `by ${via}`}`,
  unusable: 'Cannot be used',
  restore: 'Restore…',
  restoreOf: (moment: string) => `Restore ${moment}`,
  files: 'Files…',
  filesOf: (moment: string) => `Files of ${moment}`,
  more: (moment: string) => `More for ${moment}`,
  verify: 'Verify',
  testBoot: 'Test whether it boots',
  keep: 'Keep permanently',
  keepNoLonger: 'No longer keep permanently',
  delete: 'Delete',
  deleteInMenu: 'Delete…',
  deleteOf: (moment: string) => `Delete ${moment}`,
  consistency: { clean: 'File systems consistent', crash: 'Crash-consistent' },
  notVerified: 'not verified',
  verified: 'Verified',
  damaged: 'Damaged',
  boots: {
    booted: 'Boots',
    failed: 'Does not boot',
    unclear: 'Started: check its screen',
  } satisfies Record<BootReport['outcome'], string>,
  screen: 'Screen',
  screenOf: (moment: string) => `Screen of the test boot of ${moment}`,
};

/** The screen of a VM at the end of a test boot. */
export const bootScreen = {
  title: (vm: string, point: string, boot: string) => `${vm} as of ${point}, test boot of ${boot}`,
  reading: 'Reading the picture',
  picture: (vm: string) => `The screen of ${vm}`,
  enlarge: (moment: string) => `Enlarge the screen of the test boot of ${moment}`,
};

/** Where disks changed. */
export const changes = {
  title: (vm: string) => `What changed on the disks of ${vm}`,
  what: 'One line per restore point, from the first byte of the disk to the last. Click a line to zoom in.',
  disk: 'Disk',
  zoomIn: 'Zoom in',
  zoomOut: 'Zoom out',
  towardsStart: 'Towards the start',
  towardsEnd: 'Towards the end',
  part: (from: string, to: string, size: string) => `${from} to ${to} of ${size}`,
  share: (disk: string, share: string) => `${disk}: ${share} changed`,
  almostNone: 'less than 1 %',
};
