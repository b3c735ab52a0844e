import { authorizedLine } from '../contract/backups/authorizedLine.ts';
import { MinimeError } from '../contract/errors.ts';
import { codeCacheSuffix, programFolder } from '../contract/hostPaths.ts';
import { FIND_NODE } from './findNode.ts';
import { nodeOf, readTools } from './tools.ts';

interface Ended {
  code: number;
  stdout: string;
  stderr: string;
}

/** A machine on which an admin has logged in. */
export interface Machine {
  /** Address as the admin knows it, for error messages. */
  readonly label: string;
  /** Runs one program. Each argument arrives unchanged. Resolves with any exit code. */
  exec(argv: readonly string[], options?: { stdin?: Uint8Array; timeoutMs?: number }): Promise<Ended>;
}

export interface ClusterKeys {
  /** Key type and key, as in authorized_keys. */
  publicKey: string;
  /** Of other types, for the same access. */
  otherKeys?: readonly string[] | undefined;
}

interface Preparation extends ClusterKeys {
  folder: string;
  /** The bundled `vmcl.cjs`. */
  program: Uint8Array;
  isVault?: boolean | undefined;
}

const installMs = 300_000;

/** The program runs as this account, so the account's own Node comes first, whoever owns it. */
const LOOK = `${FIND_NODE}
own=$(command -v node || command -v nodejs)
if try_node "$own" || ! find_node; then node=$own; fi >/dev/null 2>&1
printf '%s\\n' "$HOME" "$node" "$("$node" --version 2>/dev/null)" "$(command -v qemu-img)" "$(command -v qemu-nbd)"
`;

/**
 * $1 folder, $2 name, $3 size in bytes. The size is checked because a broken connection looks like the end of
 * the content.
 */
const INSTALL = `
umask 077
mkdir -p -- "$1" && cat > "$1/$2.new" || exit 1
[ "$(wc -c < "$1/$2.new")" -eq "$3" ] || { echo 'Not all of the program arrived.' >&2; exit 1; }
mv -f -- "$1/$2.new" "$1/$2"
`;

/**
 * $1 keys, one per line, $2 their lines in authorized_keys, or empty to remove them. Keeps all other lines and replaces the file
 * atomically.
 */
const AUTHORIZE = `
umask 077
mkdir -p -- "$HOME/.ssh" || exit 1
file=$HOME/.ssh/authorized_keys
[ ! -L "$file" ] || file=$(readlink -f -- "$file") || exit 1
if [ -e "$file" ]; then grep -vF -- "$1" "$file" > "$file.minime"; [ $? -le 1 ] || exit 1
else : > "$file.minime" || exit 1; fi
[ -z "$2" ] || printf '%s\\n' "$2" >> "$file.minime" || exit 1
mv -f -- "$file.minime" "$file"
`;

/** $1 keys, one per line. */
const HAS_KEY = 'grep -qsF -- "$1" "$HOME/.ssh/authorized_keys"';

/**
 * Makes a folder on this machine a repository. The key lets hosts reach this folder and nothing else on the
 * machine. Skips what is already done. Rejects with what the machine lacks.
 */
export async function prepareMachine(
  remote: Machine,
  { folder, program, isVault = false, ...given }: Preparation,
): Promise<void> {
  const looked = await remote.exec(shell(LOOK));
  mustHaveWorked(remote, 'look for Node.js and qemu-img', looked);
  const tools = readTools(looked.stdout);
  const node = nodeOf(remote.label, tools, isVault);
  const home = `${tools.home}/${programFolder}`;
  const keys = listOf(given);
  const name = nameOf(keys[0] ?? '');
  const path = `${home}/${name}`;
  const size = String(program.length);
  const install = { stdin: program, timeoutMs: installMs };
  mustHaveWorked(
    remote,
    'write the program there',
    await remote.exec(shell(INSTALL, home, name, size), install),
  );
  // The program itself decides whether the folder is suitable. It may be on the system disk, since no host
  // runs from that disk.
  const init = isVault ? ['vault', 'init', folder] : ['init', folder, '--on-system-disk'];
  const made = await remote.exec([node, path, 'backup', ...init]);
  mustHaveWorked(remote, `make a ${isVault ? 'vault' : 'repository'} in ${folder}`, made);
  // The comment of each line names the other keys, so that a host that knows only one of them revokes all.
  const lines = keys.map((publicKey) =>
    [
      authorizedLine({ node, program: path, folder, publicKey, isVault }),
      ...keys.filter((other) => other !== publicKey).map(keyIn),
    ].join(' '),
  );
  await authorize(remote, keys, lines.join('\n'));
}

/**
 * Removes the hosts' key and the program. The repository stays. Resolves with false if there was no such key: each name
 * of a machine has its own.
 */
export async function leaveMachine(remote: Machine, given: ClusterKeys): Promise<boolean> {
  const keys = listOf(given);
  const { code } = await remote.exec(shell(HAS_KEY, keys.map(keyIn).join('\n')));
  await authorize(remote, keys, '');
  const paths = keys.flatMap((key) =>
    ['', codeCacheSuffix, `${codeCacheSuffix}.new`].map(
      (ending) => `${programFolder}/${nameOf(key)}${ending}`,
    ),
  );
  const removed = await remote.exec(shell('cd && rm -f -- "$@"', ...paths));
  mustHaveWorked(remote, 'remove its program', removed);
  return code === 0;
}

/**
 * Name of the program's file on that machine. Each repository of each cluster has its own copy, so clusters
 * with different versions do not conflict.
 */
const nameOf = (publicKey: string): string => `vmcl-${publicKey.replace(/\W/g, '').slice(-12)}.cjs`;

async function authorize(remote: Machine, keys: readonly string[], lines: string): Promise<void> {
  const changed = await remote.exec(shell(AUTHORIZE, keys.map(keyIn).join('\n'), lines));
  mustHaveWorked(remote, 'change ~/.ssh/authorized_keys', changed);
}

/** Ed25519 first, whichever host was asked: the program is named after the first key. */
const listOf = ({ publicKey, otherKeys = [] }: ClusterKeys): string[] =>
  [publicKey, ...otherKeys].sort().reverse();

const keyIn = (publicKey: string): string => publicKey.split(' ')[1] ?? '';

const shell = (script: string, ...args: string[]): string[] => ['/bin/sh', '-c', script, 'minime', ...args];

/** The last line that a program prints is taken as the reason. */
function mustHaveWorked({ label: host }: Machine, what: string, { code, stderr }: Ended): void {
  if (code === 0) return;
  const said = stderr.trim().split('\n').at(-1) ?? '';
  throw new MinimeError({
    kind: 'storage',
    host,
    message: `Minime could not ${what} on ${host}.`,
    cause: said === '' ? `It ended with exit code ${code}.` : said,
    remedy: 'Fix the cause, then try again.',
  });
}
