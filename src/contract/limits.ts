export interface Limit {
  value: number;
  unit: 'bytes' | 'count';
  /** What is limited, and what happens past the limit. The reference prints it. */
  description: string;
}

const KiB = 2 ** 10;
const MiB = 2 ** 20;

const bytes = (value: number, description: string): Limit => ({ value, unit: 'bytes', description });
const count = (value: number, description: string): Limit => ({ value, unit: 'count', description });

/** Limits on input that someone else may have written: files, messages and documents. */
export const limits = {
  quorumDiskFile: bytes(64 * MiB, 'A file on a quorum disk. A larger one is reported and not read.'),
  vmStateFile: bytes(80 * MiB, 'The UEFI variables of a VM, or all its TPM files. More is not saved.'),
  repositoryMark: bytes(
    64 * KiB,
    '`repository.json`, a file in `.in-use`, or the `keep` or `manifest.hmac` of a restore point. A larger one is not read.',
  ),
  pointFile: bytes(
    8 * MiB,
    'The manifest, the definition or another small file of a restore point. A larger one counts as damaged.',
  ),
  pointStateFile: bytes(
    128 * MiB,
    'The UEFI variables or one TPM file in a restore point. A larger one counts as damaged.',
  ),
  medium: bytes(
    128 * MiB,
    'A CD, floppy, kernel or other medium that a restore point keeps. A larger one is left out, and named.',
  ),
  packedMedia: bytes(
    8 * MiB,
    'All media of a restore point, compressed. The largest are left out, and named. In a vault they count towards the seal.',
  ),
  media: count(32, 'Media that a restore point keeps. More are left out, and named.'),
  pointsAtOnce: count(16, 'Restore points of a VM that are read at the same time. The others wait.'),
  backupSettingsInput: bytes(4 * MiB, 'The input of `vmcl backup settings --set`. More is refused.'),
  policyInput: bytes(4 * MiB, 'The input of `vmcl policy set`. More is refused.'),
  backupHooks: count(32, 'Files in the folder of backup hooks. With more, none is run, which is a warning.'),
  backupHook: bytes(4 * MiB, 'A backup hook. A larger one is not run: call it from a script.'),
  backupHookOutput: bytes(4 * KiB, 'What is kept of the output of a backup hook, counted from its end.'),
  knownPoints: count(
    10_000,
    'Restore points of one VM in one repository whose loss is reported. The newest count.',
  ),
  knownVms: count(20_000, 'VMs of one repository whose record of points a host fetches from another.'),
  logbookDays: count(400, 'Days of which a host keeps its logbook of backups. The newest stay.'),
  logbookLines: count(
    20_000,
    'Lines of one host in the logbook of one day, one for each VM, repository and kind of work. More are not recorded.',
  ),
  logbookAnswers: count(
    32,
    'Answers of about 4 MiB in which the console reads the logbook of one host. A host with more is named as left out.',
  ),
  vaultInput: bytes(
    1 * MiB,
    'The input of `vmcl backup vault`, and each file that it is given. More is refused.',
  ),
  vaultAnswer: bytes(
    8 * MiB,
    'A page of a listing, or an error, of an S3 server. A larger one ends the work.',
  ),
  vaultPageParts: count(200_000, 'Elements in a page of a listing of an S3 server. More end the work.'),
  vaultPages: count(100_000, 'Pages of one listing of an S3 server. More end the work.'),
  vaultEmptyPages: count(300, 'Empty pages in a row in a listing of an S3 server. More end the work.'),
  vaultSeal: bytes(
    32 * MiB,
    'The seal of a point in a vault, or a list of its parts, packed or not. A larger one is neither written nor read. All that are being read at once have no more stored bytes together.',
  ),
  vaultCopy: bytes(
    64 * 2 ** 40,
    'The disks of one restore point in a vault, without each GiB that is all zeros. A larger point is refused before any of it is sent.',
  ),
  vaultFrame: bytes(2 * MiB, 'A frame of data in a vault, packed or not. A larger one counts as damaged.'),
  vaultVms: count(20_000, 'VMs that the watcher of a vault follows. More are an alarm.'),
  vaultJunk: count(1000, 'Unusable seals of one VM in a vault that are named. The others are counted.'),
  vmxFile: bytes(1 * MiB, 'The `.vmx` of a VMware VM. A larger one is refused.'),
  ovfFile: bytes(4 * MiB, 'An `.ovf`, or its manifest. A larger one is refused.'),
  ovfParts: count(50_000, 'Elements and attributes in an `.ovf`. More are refused.'),
  ovfItems: count(1000, 'Devices in an `.ovf`. More are refused.'),
  importValue: count(
    1000,
    'Characters of one value in a `.vmx` or `.ovf` that is imported. The rest is not read.',
  ),
  importNotes: count(
    16_384,
    'Characters of the notes that a VM of VMware keeps on KVM. The preview of an import says that the rest is left out.',
  ),
  importNames: count(200, 'Settings or files that one finding of an import names. The others are counted.'),
  packedMedium: bytes(
    16_384 * MiB,
    'A CD image that is unpacked from gzip for an import. A larger one is refused.',
  ),
  diskDescriptor: bytes(1 * MiB, 'The descriptor of a VMDK disk. A larger one is refused.'),
  diskExtents: count(4096, 'Extents in the descriptor of a VMDK disk. More are refused.'),
  vmExtents: count(
    65_536,
    'Extents in all disks and snapshots of an imported VM, or in one disk of Workstation. More are refused.',
  ),
  diskLinks: count(
    255,
    'Snapshots below a VMDK disk that is imported, or read from Workstation. More are refused.',
  ),
  bootLoader: bytes(16 * MiB, 'A file of the UEFI boot loader of a VMware VM. A larger one is not copied.'),
  archiveFiles: count(1000, 'Files in an OVA. More are refused.'),
  xmlDepth: count(300, 'Levels of elements in an XML document. libvirt itself accepts fewer.'),
  peerMessages: bytes(
    96 * MiB,
    'Unprocessed messages from another host. With more, its connection is closed.',
  ),
  hostMessage: bytes(32 * MiB, 'One message from a host to the console. A larger one closes the connection.'),
  readOnlyMessages: bytes(
    1 * MiB,
    'Unprocessed messages from a read-only account. With more, its connection is closed.',
  ),
  readOnlyCallsAtOnce: count(4, 'Calls of all read-only accounts that a host works on at the same time.'),
  readOnlyCallsWaiting: count(
    64,
    'Calls of all read-only accounts that wait for their turn. More are refused as `busy`.',
  ),
  readOnlyUnread: bytes(
    32 * MiB,
    'Answers that a read-only account has not read. With more, its connection is closed.',
  ),
  vmwareAnswer: bytes(16 * MiB, 'One answer of the API of an ESXi host. A larger one is an error.'),
  vmwareObjects: count(
    20_000,
    'VMs, datastores and networks that an ESXi host reports at once. More are an error.',
  ),
  workstationList: bytes(
    1 * MiB,
    'Each list of VMs from which the console proposes the folders of a Workstation host. The rest is not read.',
  ),
  vmwareOutput: bytes(8 * MiB, 'What one command prints on a VMware host. More is an error.'),
  workstationFolders: count(20_000, 'Folders that are searched for VMs of Workstation. More are an error.'),
  vmwareAreas: count(
    2_000_000,
    'Changed or allocated areas of a disk on an ESXi host. With more, all of it is read.',
  ),
  webhookReason: bytes(300, 'The part of the answer that is shown when a server refuses a notification.'),
  smtpAnswer: bytes(64 * KiB, 'One answer of a mail server. A larger one closes the connection.'),
  sshConfig: bytes(
    4 * MiB,
    'An SSH configuration (`~/.ssh/config`, or that of the system) with all that it includes. More is refused.',
  ),
  sshConfigLines: count(50_000, 'Lines of an SSH configuration with all that it includes. More are refused.'),
  sshConfigFiles: count(
    1000,
    'Files of an SSH configuration; each `Include` of a file counts. More are refused.',
  ),
  sshIncludeDepth: count(16, 'Levels of `Include` in an SSH configuration, as in ssh. More are refused.'),
  knownHosts: bytes(64 * MiB, 'A `known_hosts` file. A larger one is refused.'),
  sshKeyFile: bytes(1 * MiB, 'A private or public SSH key file. A larger one is not used.'),
} satisfies Record<string, Limit>;

/** For messages: `64 KiB`, `8 MiB`, `300 bytes`, `16`. */
export function shownLimit({ value, unit }: Limit): string {
  if (unit === 'count') return String(value);
  if (value % 2 ** 40 === 0) return `${value / 2 ** 40} TiB`;
  if (value % MiB === 0) return `${value / MiB} MiB`;
  return value % KiB === 0 ? `${value / KiB} KiB` : `${value} bytes`;
}
