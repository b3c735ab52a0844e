import type { DiskFormat, RestoreStart } from '../../../../contract/backups/restoreTarget.ts';

export const restore = {
  title: (vm: string, moment: string) => `Restore ${vm} as of ${moment}`,
  what: 'What to restore',
  rollBack: (vm: string) => `Roll back ${vm}`,
  rollBackMeaning: (moment: string, span: string) =>
    `It shuts down and starts with the restored disks. The VM loses what it has written since ${moment} (${span}); its current disks are kept.`,
  bringBack: (vm: string) => `Bring ${vm} back`,
  bringBackMeaning: 'With its name, UUID and MAC addresses, as it was then.',
  newVm: 'Create a new VM',
  newVmAction: 'Create the VM',
  staysAsItIs: (vm: string) => `${vm} stays as it is.`,
  newVmMeaning:
    'The new VM has its own name, UUID and MAC addresses. Inside it is an exact copy, with the same IP address if that is set in the guest.',
  nameOfNew: (vm: string) => `${vm}-restored`,
  images: 'Disk images only',
  imagesAction: 'Write disk images',
  imagesMeaning:
    'The disks are written to files in a folder, e.g. for another hypervisor. Every block is compared with what was backed up.',
  mayStartElsewhere: (vm: string) =>
    `If the disks of ${vm} are intact on shared storage, it needs no restore. "Start on…" under Virtual machines keeps its latest data.`,
  checking: 'Checking what this restore would change',
  checkAgain: 'Check again',
  notes: 'Before you restore',
  decrypt: 'Restore encrypted disks without encryption',
  decryptMeaning: 'For a host that lacks their secret. Anyone who can read the storage can then read them.',
  pastDamage: 'Go on past damage',
  pastDamageMeaning: 'Damaged blocks become zeros, and the task names them. No VM is started.',
  notPastDamage: 'Not for a rollback: create a new VM, and check it first.',
  disks: 'Disks',
  name: 'Name',
  host: 'Host',
  format: 'Format',
  formats: {
    raw: 'Raw',
    qcow2: 'qcow2, for QEMU and KVM',
    vmdk: 'VMDK, for VMware',
  } satisfies Record<DiskFormat, string>,
  onlyRaw: 'Embedded hosts write only raw images.',
  imagesFolder: 'Folder',
  imagesFolderHelp:
    'An existing folder on this host. Nothing in it is overwritten, and nothing is written if there is too little free space.',
  folder: 'Folder for its disks',
  kvmFolderHelp: 'An existing folder of that host.',
  storage: {
    title: 'Storage for its disks',
    asBefore: 'A folder, or beside the original disks',
    besidePresent: 'Beside its current disks',
    folder: 'Files in a folder',
    pool: (name: string, free: string) => `New volumes in the pool ${name}, ${free} free`,
    devices: 'Block devices that nothing uses',
    deviceFor: (target: string) => `Device for ${target}`,
    deviceHelp: (size: string, hasOthers: boolean) =>
      `At least ${size}, e.g. /dev/vg0/new.${hasOthers ? ' Leave empty to keep this disk on its usual storage.' : ''}`,
    confirm: (devices: readonly string[], host: string) => `Overwrite ${devices.join(', ')} on ${host}`,
    confirmMeaning: 'All data there is lost. That cannot be undone.',
  },
  onKvm: (label: string) => `${label} on KVM`,
  esxi: {
    bringBack: (vm: string) => `Bring ${vm} back on VMware`,
    bringBackMeaning: 'In a new folder, with its name, UUID and MAC addresses. It is left off.',
    newVm: 'Create a new VM on VMware',
    newVmMeaning: 'In a new folder, with its own name, UUID and MAC addresses. It is left off.',
    host: 'VMware host',
    datastore: 'Datastore',
    room: (datastore: string, free: string) => `${datastore}, ${free} free`,
    none: 'There is no VMware host.',
    silent: (host: string) => `${host} does not answer.`,
    notProved: (host: string) => `The probe of ${host} has not proved restores.`,
  },
  folderHelp: (vm: string, isGone: boolean) =>
    `Leave empty to use the folder where those of ${vm} ${isGone ? 'were' : 'are'}.`,
};

/** What is known against a restore point. */
export const doubts = {
  damaged: 'This restore point is damaged',
  damagedMeaning:
    'A restore ends at the damage and changes nothing, but started at once, the VM would run with damaged data. Choose another restore point if you can, or else "Go on past damage".',
  doesNotBoot: 'This restore point did not boot in a test',
  doesNotBootMeaning: 'Look at its screen, or create a new VM from it first.',
};

/**
 * When a restored VM starts. `runsOn`: true if the VM is rolled back and keeps running until its disks are
 * restored. `besides`: the VM of which it is a copy.
 */
export const start = {
  title: 'Start',
  choices: {
    'when-complete': {
      label: 'Once its disks are restored',
      description: (runsOn: boolean) =>
        `${runsOn ? 'It keeps running until then. ' : ''}Every block is compared with what was backed up.`,
    },
    'at-once': {
      label: 'At once, from the restore point',
      description: () =>
        'It runs within seconds. Its disks are copied and compared while it runs; until then it is slower, and waits while the repository does not answer.',
    },
    no: {
      label: 'Do not start it',
      description: (runsOn: boolean, besides?: string) =>
        runsOn
          ? 'If it is running now, it is restarted anyway.'
          : `You start it yourself${besides === undefined ? '' : `, e.g. once it cannot disturb ${besides} on the network`}.`,
    },
  } satisfies Record<
    RestoreStart,
    { label: string; description: (runsOn: boolean, besides?: string) => string }
  >,
};
