import { randomUUID } from 'node:crypto';
import { timeLimit } from '../../../../util/timeLimit.ts';
import type { Runner } from '../../../ports/runner.ts';
import { asQemu } from '../libvirt/processes/asQemu.ts';

/** Slower storage would be no use to a VM. */
const answerMs = 5000;

/**
 * Prints a line once the file is there, and removes it when told to end, or when this program dies, which ends its
 * input. Refuses devices: every host has a /dev of its own.
 */
const create = `
[ -f "$1" ] || exit
file=$(readlink -f -- "$1") || exit
mark="\${file%/*}/$2"
trap 'rm -f -- "$mark"' EXIT
trap 'exit' TERM
set -C
: > "$mark" || exit
echo created
read -r _`;

/**
 * Prints whether the file is there, or nothing if that is not certain: this user may not look, the storage fails, or
 * the disk itself is missing, because its storage is not mounted here. A shell cannot see the error number.
 */
const look = `use Cwd 'realpath';
chomp(my $mark = <STDIN>);
-f $ARGV[0] or exit 1;
my $folder = (realpath($ARGV[0]) // exit 1) =~ s{[^/]*\\z}{}r;
if (stat "$folder$mark") { print "yes\\n" } elsif ($!{ENOENT}) { print "no\\n" } else { exit 1 }`;

/** On many NFS exports, root can access less than the user that QEMU runs as. */
const asEither = async (argv: readonly string[]): Promise<(readonly string[])[]> => [
  argv,
  await asQemu(argv),
];

/** See `Machine`. A process of its own does the work, because storage may never answer. */
export async function withMark<T>(
  runner: Pick<Runner, 'follow'>,
  path: string,
  work: (mark: string) => Promise<T>,
): Promise<T | undefined> {
  const mark = `.minime-${randomUUID()}`;
  for (const argv of await asEither(['sh', '-c', create, 'sh', path, mark])) {
    let settle: (is: 'created' | 'refused' | 'silent') => void = () => undefined;
    const answer = new Promise<'created' | 'refused' | 'silent'>((resolve) => {
      settle = resolve;
    });
    const shell = runner.follow(argv, () => settle('created'));
    void shell.ended.then(() => settle('refused'));
    const limit = timeLimit(answerMs, () => settle('silent'));
    try {
      const is = await answer;
      if (is === 'created') return await work(mark);
      if (is === 'silent') return undefined;
    } finally {
      limit.cancel();
      shell.stop();
    }
  }
  return undefined;
}

export async function hasMark(
  runner: Pick<Runner, 'run'>,
  path: string,
  mark: string,
): Promise<boolean | undefined> {
  for (const argv of await asEither(['perl', '-e', look, '--', path])) {
    // The mark is no argument: on dead storage, the runner must recognise the command that hangs already.
    const options = { input: `${mark}\n`, timeoutMs: answerMs, onStorage: true };
    const { stdout } = await runner.run(argv, options);
    if (stdout !== '') return stdout === 'yes\n';
  }
  return undefined;
}
