import { MinimeError } from '../../../../contract/errors.ts';
import { reasonOf } from '../../targets/repository/points/points.ts';
import { restoreInstead } from './unreadable.ts';
import { type Mountable } from './volumeNames.ts';

/**
 * A list as one guestfish argument (`parse_string_list` in its fish.c): words separated by spaces, quoted
 * with ', where \' is a quote. A backslash at the end of a word must stand outside the quotes, since it would
 * escape the closing one.
 */
export const wordList = (words: readonly string[]): string => words.map(quoted).join(' ');

function quoted(word: string): string {
  const [end = ''] = /\\*$/.exec(word) ?? [];
  const start = word.slice(0, word.length - end.length);
  return `'${start.replaceAll("'", "\\'")}'${end}`;
}

/** Parses the output of `lstatnslist`: the stat(2) fields of each name, in the order of the names. */
export function readStats(text: string): Record<string, number>[] {
  return text
    .split(/^\[\d+\] = \{$/m)
    .slice(1)
    .map((block) =>
      Object.fromEntries(
        [...block.matchAll(/^ {2}(\w+): (-?\d+)$/gm)].map(([, name = '', value]) => [name, Number(value)]),
      ),
    );
}

/**
 * Turns a failed command into an error for the admin. `diskError`: why a disk could not be read during the
 * command, if known.
 */
export function failed(said: string, diskError?: unknown): MinimeError {
  const details = said === '' ? {} : { details: said };
  if (diskError instanceof MinimeError) return new MinimeError({ ...diskError.info, ...details });
  if (diskError !== undefined) {
    const message = `The restore point cannot be read: ${reasonOf(diskError)}.`;
    return new MinimeError({
      kind: 'storage',
      message,
      remedy: 'Verify it, or choose another one.',
      ...details,
    });
  }
  return new MinimeError({
    kind: 'tool-failed',
    message: 'libguestfs could not read the restore point.',
    ...(said === '' ? {} : { cause: said.split('\n')[0] ?? '', ...details }),
    ...(said.includes('Input/output error')
      ? { remedy: 'It may have been deleted since, or its storage has errors.' }
      : {}),
  });
}

/** Debian and Fedora pack these drivers of libguestfs apart. */
const inOwnPackage = ['gfs2', 'hfsplus', 'jfs', 'nilfs2', 'reiserfs', 'ufs', 'xfs'];

/** Its kind is `unsupported` if the file system may be intact, and only this host cannot read it. */
export function notMounted({ name, type, mayBePart }: Mountable, error: unknown): MinimeError {
  const cause = error instanceof MinimeError ? (error.info.details ?? error.message) : String(error);
  const message = `The file system on ${name} (${type}) cannot be read.`;
  // Red Hat's patch "Reject use of libguestfs-winsupport features except for virt-* tools".
  if (cause.includes('unsupported filesystem type'))
    return new MinimeError({
      kind: 'unsupported',
      message,
      cause:
        'libguestfs refuses NTFS on RHEL and its relatives, even with libguestfs-winsupport. This is no sign of damage.',
      remedy: restoreInstead,
      details: cause,
    });
  if (cause.includes('unknown filesystem type')) {
    const install = inOwnPackage.includes(type)
      ? ` Or install the package libguestfs-${type.replace('nilfs2', 'nilfs')}, if your distribution has one.`
      : '';
    const remedy = `This host has no driver for it. ${restoreInstead}${install}`;
    return new MinimeError({ kind: 'unsupported', message, cause, remedy });
  }
  if (mayBePart === true) {
    const remedy = `It may be only a part of a volume that spans several disks. ${restoreInstead}`;
    return new MinimeError({ kind: 'unsupported', message, cause, remedy });
  }
  const remedy = 'It may have been damaged in the VM already. Look at an earlier restore point.';
  return new MinimeError({ kind: 'storage', message, cause, remedy });
}
