/**
 * One program in two languages, for what a shell cannot do before Minime has installed anything. Debian, Ubuntu and
 * SUSE always have Perl with the module Fcntl. The RHEL family may have only Python.
 */
export interface PerlOrPython {
  perl: string;
  python: string;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Runs the shell script `script`, in which the command `program` runs the program. Arguments may be appended. */
export const withProgram = ({ perl, python }: PerlOrPython, script = 'program "$@"'): string[] => [
  'sh',
  '-c',
  `if perl -MFcntl -e 1 2>/dev/null; then program() { perl -e ${quoted(perl)} -- "$@"; }
elif python3 -V >/dev/null 2>&1; then program() { python3 -I -c ${quoted(python)} "$@"; }
else echo 'Neither perl nor python3 runs there. Install one of them.' >&2; exit 127; fi
${script}`,
  'sh',
];
