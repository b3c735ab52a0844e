import { randomBytes } from 'node:crypto';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { checkCommandLength, encodeArgument } from './encode.ts';

/**
 * Starts every command on the host. Runs in /bin/sh, whatever the login shell is. It is passed in single
 * quotes through a line that fish and csh must also understand, so it contains no single quote, `!` or
 * newline, and no backslash before a backslash.
 *
 * $1 $2: the two halves of the start marker. They are separate so that a shell that echoes its commands (`set
 * -x`) does not print the marker itself. The marker ends the noise of start-up files on both streams and is
 * followed by the process id.
 * $3: `-`, or a line up to which standard input is skipped. That removes a sudo password for which sudo did
 * not ask.
 * Rest: the program and its arguments, encoded by `encodeArgument`.
 */
const START_SCRIPT =
  'PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin LC_ALL=C.UTF-8 MINIME_COMMAND=$1-$2; export PATH LC_ALL MINIME_COMMAND; ' +
  // It goes before LC_ALL for Python, and so for dnf and ufw, and for older versions of glibc.
  'unset LANGUAGE; ' +
  'printf "\\n%s-%s\\n" "$1" "$2" >&2; printf "\\n%s-%s %s\\n" "$1" "$2" "$$"; ' +
  'case $3 in -) ;; *) while IFS= read -r mm_arg; do case $mm_arg in "$3") break;; esac; done;; esac; ' +
  'shift 3; mm_left=$#; set -f; ' +
  'while [ "$mm_left" -gt 0 ]; do mm_arg=$1; shift; mm_left=$((mm_left-1)); ' +
  'case $mm_arg in _) mm_arg=;; *_*) mm_text=${mm_arg%%_*}; mm_arg=${mm_arg#*_}; ' +
  'IFS=_; for mm_part in $mm_arg; do mm_text="$mm_text\\0$mm_part"; done; unset IFS; ' +
  'mm_arg=$(printf "%b_" "$mm_text"); mm_arg=${mm_arg%_};; esac; ' +
  'set -- "$@" "$mm_arg"; done; set +f; exec "$@"';

/** The process id, which follows the marker on standard output. */
export const PROCESS_ID = /^[0-9]+$/;

/** How one command gets root access. With `sudo-password`, sudo reads the password from standard input. */
export type Elevation = 'none' | 'sudo' | 'sudo-password';

/** sudo prints this each time it asks for the password. All versions of sudo support it. */
export const SUDO_PROMPT = 'minime-sudo-password:';

/**
 * Runs before sudo. $1 $2: the halves of the start marker. In reverse order they form the line that ends the
 * noise of start-up files on standard error. Everything between that line and the start marker comes from
 * sudo.
 */
const SUDO_SCRIPT =
  'LC_ALL=C.UTF-8; export LC_ALL; unset LANGUAGE; printf "\\n%s-%s\\n" "$2" "$1" >&2; shift 2; exec sudo "$@"';

/** `-k` ignores cached credentials, so that earlier commands do not affect whether sudo asks. */
const SUDO_OPTIONS: Record<Exclude<Elevation, 'none'>, string> = {
  sudo: '-k -n --',
  'sudo-password': `-k -S -p ${SUDO_PROMPT} --`,
};

export interface CommandLine {
  /** The command line that sshd passes to the login shell. */
  text: string;
  /**
   * Printed before the program starts: alone on a line of standard error, and with the process id on a line
   * of standard output.
   */
  marker: string;
  /**
   * Printed alone on a line of standard error when the login shell has finished and sudo starts. Absent
   * without sudo.
   */
  sudoMarker?: string;
  /**
   * Must be sent before the program's standard input, once the marker has arrived. Empty if nothing must be
   * skipped.
   */
  stdinPrefix: string;
}

/**
 * Throws `invalid-input` if there is no program, or if an argument cannot be passed to one: it contains NUL
 * or half a surrogate pair, or the command exceeds 128 KiB.
 */
export function commandLine(argv: readonly string[], elevation: Elevation): CommandLine {
  if (argv[0] === undefined || argv[0] === '') {
    throw new MinimeError({ kind: 'invalid-input', message: 'There is no program in this command.' });
  }
  const [first, second] = [randomBytes(8).toString('hex'), randomBytes(8).toString('hex')];
  const skipTo = elevation === 'sudo-password' ? randomBytes(8).toString('hex') : '-';
  const words = argv.map(encodeArgument).join(' ');
  const start = `/bin/sh -c '${START_SCRIPT}' minime ${first} ${second} ${skipTo} ${words}`;
  const text =
    elevation === 'none'
      ? `exec ${start}`
      : `exec /bin/sh -c '${SUDO_SCRIPT}' minime ${first} ${second} ${SUDO_OPTIONS[elevation]} ${start}`;
  return {
    text: checkCommandLength(text),
    marker: `${first}-${second}`,
    ...(elevation === 'none' ? {} : { sudoMarker: `${second}-${first}` }),
    stdinPrefix: skipTo === '-' ? '' : `${skipTo}\n`,
  };
}
