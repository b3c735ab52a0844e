import { MinimeError } from '../../../../contract/errors.ts';
import { libvirtLog } from '../../../../provision/libvirtDaemons.ts';
import { reasonOf } from './failures.ts';

/** What libvirt and QEMU say, with its cause and a remedy. The first that matches counts. */
const known: readonly [RegExp, string, string][] = [
  [
    /Failed to get .*lock|Is another process using/,
    'Another program has one of its disks open.',
    'See whether the VM runs on another host, or another VM has the same disk.',
  ],
  [
    /cannot acquire state change lock|another .*job is running|already in active block job/,
    'libvirt is busy with this VM.',
    'Wait until its migration, snapshot or block job has ended: virsh domjobinfo, virsh blockjob.',
  ],
  [
    /Inactive '.*' can't be a .* child of active/,
    'The VM has been paused since it was migrated or woken from a saved state, so QEMU has not taken its disks yet.',
    'Resume it, if only for a moment.',
  ],
  [/No space left|Disk quota/, 'The storage is full.', 'Make room there.'],
  [
    /Read-only file system/,
    'The storage can only be read.',
    'Mount it for writing. After an error of its disk the kernel makes it read-only: see dmesg.',
  ],
  [
    /Permission denied|Operation not permitted/,
    'QEMU may not use a file.',
    'Let its user enter the folders, export NFS shares with "no_root_squash", and look for refusals of AppArmor or SELinux in the journal.',
  ],
  [
    /Cannot access|No such file|Storage volume not found/,
    'A file or device of the VM is missing.',
    'Mount its storage, or correct the definition: virsh edit.',
  ],
  [
    /Input\/output error|Stale file handle/,
    'The storage has errors, or does not answer.',
    'Check its server or disk, and the kernel log (dmesg).',
  ],
  [
    /[Ss]ecret not found|Invalid password/,
    'A secret of its disks is missing or wrong on this host.',
    'Define it there with its value: virsh secret-define, then virsh secret-set-value.',
  ],
  [
    /Network not found|network .* is not active|Cannot get interface/,
    'This host lacks a network of the VM.',
    'Create or start it, or correct the definition: virsh edit.',
  ],
  [
    /annot allocate memory|cannot set up guest memory/,
    'This host has too little free memory.',
    'Free some, or choose another host.',
  ],
  [
    /not supported|unsupported|unknown command/,
    'The libvirt or QEMU of this host cannot do that.',
    'Update them, or change the definition of the VM.',
  ],
  [
    /domain is not running|failed to get domain|Domain not found/,
    'The VM has stopped, moved or was deleted meanwhile.',
    'Try again, on the host that has it now.',
  ],
];

/** Turns the failure of a tool into words for the admin, with its own text in the details. Other errors stay as they are. */
export function explained(error: unknown): unknown {
  if (!(error instanceof MinimeError) || error.kind !== 'tool-failed' || error.info.remedy !== undefined)
    return error;
  const { message, details = '' } = error.info;
  const said = /failed with exit code/.test(message) ? reasonOf(details) : message;
  const [
    ,
    what = 'libvirt or QEMU has refused a step.',
    remedy = `See ${libvirtLog}, and the log of the VM in /var/log/libvirt/qemu.`,
  ] = known.find(([pattern]) => pattern.test(said)) ?? [];
  const cause = said === '' ? undefined : `It says: ${said.replace(/\.?$/, '.')}`;
  return new MinimeError(
    { ...error.info, message: what, cause, remedy, details: `${message}\n${details}`.trim() },
    { cause: error },
  );
}
