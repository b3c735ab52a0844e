import { MinimeError } from '../../../../src/contract/errors.ts';
import type { RawResult } from './execute.ts';

/** Exit codes of the scripts below. They differ from those of the shell and coreutils. */
const EXIT = { absent: 71, notAFile: 72, failed: 73, truncated: 74 };

/**
 * $1 path, $2 mode, $3 size in bytes. The size is checked before the rename, because a broken connection
 * looks like the end of the content. Others may have write access to the folder, for example on shared
 * storage. So the new file is created with O_EXCL, and no command follows a link that replaces it. The
 * exception is chmod, which always follows links; it is not called if only root may read the file. `sync
 * FILE` calls fsync since coreutils 8.24; older versions sync everything.
 */
const WRITE_SCRIPT = `
umask 077
folder=$(dirname -- "$1")
temporary=$(mktemp --dry-run -- "$1.minime-XXXXXXXX") || exit ${EXIT.failed}
trap 'rm -f -- "$temporary"' EXIT
trap 'exit ${EXIT.failed}' HUP INT TERM
dd of="$temporary" conv=excl,fsync bs=64k status=none || exit ${EXIT.failed}
[ "$(stat --format=%s -- "$temporary")" -eq "$3" ] || exit ${EXIT.truncated}
chown --no-dereference 0:0 -- "$temporary" || exit ${EXIT.failed}
case $2 in
  600 | 0600) ;;
  *) chmod -- "$2" "$temporary" || exit ${EXIT.failed} ;;
esac
mv -fT -- "$temporary" "$1" || exit ${EXIT.failed}
sync -- "$folder"
`;

/**
 * Defines `is`, which is `test` for a path, but ends the script if the path cannot be examined: `test` says "no" after any
 * error. A shell sees no error numbers, and the host may lack Perl and Python. So this goes by the C library's words for
 * ENOENT and ENOTDIR, which both kinds of coreutils pass on.
 */
const IS = `
is() {
  test "$1" "$2" && return
  if [ "$1" = -L ]; then follow=; else follow=-L; fi
  if said=$(LC_ALL=C stat $follow -c %f -- "$2" 2>&1); then test "$1" "$2"; return; fi
  case \${said##*: } in 'No such file or directory'* | 'Not a directory'*) return 1 ;; esac
  printf '%s\\n' "$said" >&2
  exit ${EXIT.failed}
}`;

/** $1 path, $2 maximum number of bytes to print. */
const READ_SCRIPT = `${IS}
is -e "$1" || [ -L "$1" ] || exit ${EXIT.absent}
is -f "$1" || exit ${EXIT.notAFile}
head -c "$2" -- "$1" || exit ${EXIT.failed}
`;

export function writeCommand(path: string, mode: string, size: number): string[] {
  checkPath(path);
  if (!/^0?[0-7]{3}$/.test(mode)) {
    throw new MinimeError({ kind: 'invalid-input', message: `"${mode}" is not a file mode such as 0644.` });
  }
  return ['/bin/sh', '-c', WRITE_SCRIPT, 'minime-write', path, mode, String(size)];
}

export function readCommand(path: string, maxBytes: number): string[] {
  checkPath(path);
  return ['/bin/sh', '-c', READ_SCRIPT, 'minime-read', path, String(maxBytes + 1)];
}

/** An option of test(1). */
export type PathTest = '-b' | '-c' | '-d' | '-e' | '-f' | '-L' | '-x';

/** Exits with 0 for yes and 1 for no. Any other code means that the answer is unknown. */
export function testCommand(test: PathTest, path: string): string[] {
  return ['/bin/sh', '-c', `${IS}\nis "$1" "$2"`, 'minime-test', test, path];
}

export function unreadablePath(
  host: string,
  path: string,
  code: number,
  stderr: Buffer | string,
): MinimeError {
  return storage(
    host,
    `${path} could not be read on ${host}.`,
    firstLine(stderr) || `The command ended with exit code ${code}, and printed nothing.`,
    'Check the state of that file system on the host (mount, dmesg).',
  );
}

export function checkWritten(host: string, path: string, { code, stderr }: RawResult): void {
  if (code === 0) return;
  throw storage(
    host,
    `${path} could not be written on ${host}; it is as it was before.`,
    code === EXIT.truncated ? 'Not all of the content arrived.' : firstLine(stderr),
    'Check the free space and the state of that file system on the host (df, mount), then try again.',
  );
}

export function readResult(host: string, path: string, maxBytes: number, result: RawResult): Buffer | null {
  if (result.code === EXIT.absent) return null;
  if (result.code === EXIT.notAFile) {
    throw new MinimeError({
      kind: 'invalid-input',
      host,
      message: `${path} on ${host} is not a regular file.`,
    });
  }
  if (result.code !== 0) throw unreadablePath(host, path, result.code, result.stderr);
  if (result.stdout.length > maxBytes) {
    throw new MinimeError({
      kind: 'tool-failed',
      host,
      message: `${path} on ${host} is larger than the ${maxBytes} bytes it may have.`,
      remedy: 'Look at the file on the host: it is not what it should be.',
    });
  }
  return result.stdout;
}

function checkPath(path: string): void {
  if (path.startsWith('/') && !path.endsWith('/') && !path.includes('\0')) return;
  throw new MinimeError({ kind: 'invalid-input', message: `"${path}" is not the absolute path of a file.` });
}

function firstLine(stderr: Buffer | string): string {
  return stderr.toString().trim().split('\n')[0] ?? '';
}

function storage(host: string, message: string, cause: string, remedy: string): MinimeError {
  return new MinimeError({ kind: 'storage', host, message, ...(cause === '' ? {} : { cause }), remedy });
}
