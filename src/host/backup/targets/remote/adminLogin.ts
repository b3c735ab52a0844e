import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Machine } from '../../../../provision/prepareMachine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { alias, findKnownKey, knownHostsFiles, typeOf } from './knownKey.ts';

/** The first command also waits while the admin types a password, for which sshd allows two minutes. */
const timeoutMs = 150_000;
const settleMs = 200;

interface Login {
  machine: Machine;
  /** The machine's host key, as in `known_hosts`. Known once a command has run there. */
  hostKey: () => Promise<string>;
}

/**
 * Runs `work` on a machine as the admin at this terminal. `ssh` itself asks there for the password and about an
 * unknown host key, so no secret passes through this program. All commands share one login.
 */
export async function asAdmin<T>(
  runner: Runner,
  place: MachinePlace,
  work: (login: Login) => Promise<T>,
): Promise<T> {
  // Short, since the path of a socket can have at most 107 bytes.
  const folder = await mkdtemp(join(tmpdir(), 'minime-'));
  const login = `${place.user}@${place.machine}`;
  try {
    const ssh = await sshFor(place, folder);
    try {
      return await work({
        machine: {
          label: place.machine,
          exec: (...given) => execute([...ssh, '--', login], place, ...given),
        },
        hostKey: () => hostKeyOf(runner, place),
      });
    } finally {
      await runner.run([...ssh, '-O', 'exit', '--', login]).catch(() => undefined);
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function sshFor({ port, hostKey }: MachinePlace, folder: string): Promise<string[]> {
  const known = join(folder, 'known_hosts');
  if (hostKey !== undefined) await writeAtomically(known, `${alias} ${typeOf(hostKey)} ${hostKey}\n`);
  const options = {
    ControlMaster: 'auto',
    ControlPath: join(folder, 'login'),
    // It ends by itself if this program is killed.
    ControlPersist: '60',
    ConnectTimeout: '10',
    ServerAliveInterval: '10',
    LogLevel: 'ERROR',
    ...(hostKey === undefined
      ? { StrictHostKeyChecking: 'ask', ...knownHostsFiles }
      : { StrictHostKeyChecking: 'yes', UserKnownHostsFile: known, HostKeyAlias: alias }),
  };
  return [
    ...['ssh', '-F', 'none', '-T', '-p', String(port)],
    ...Object.entries(options).flatMap(([option, value]) => ['-o', `${option}=${value}`]),
  ];
}

async function execute(
  ssh: readonly string[],
  { machine }: MachinePlace,
  argv: readonly string[],
  { stdin, timeoutMs: most = timeoutMs }: Parameters<Machine['exec']>[1] = {},
): ReturnType<Machine['exec']> {
  // What start-up files of the account print comes before this mark.
  const mark = `minime-${randomBytes(8).toString('hex')}`;
  const command = `echo; echo ${mark}; exec ${argv.map(quoted).join(' ')}`;
  const ended = await run([...ssh, command], stdin, most);
  const [, stdout] = ended.stdout.split(`\n${mark}\n`);
  if (stdout === undefined) throw notLoggedIn(machine, ended.stderr);
  return { ...ended, stdout };
}

async function hostKeyOf(runner: Runner, { machine, port, hostKey }: MachinePlace): Promise<string> {
  if (hostKey !== undefined) return hostKey;
  const key = await findKnownKey(runner, { machine, port });
  if (key !== undefined) return key;
  throw new MinimeError({
    kind: 'host-key-unknown',
    message: `The host key of ${machine} is neither in ~/.ssh/known_hosts nor in /etc/ssh/ssh_known_hosts.`,
    remedy: `Log in there once with ssh, and confirm the key. Then try again.`,
  });
}

/** For the login shell of that account. */
const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** Not through `Runner`: `ssh` must keep the terminal, and the input may be binary. */
async function run(
  [program = '', ...args]: readonly string[],
  stdin: Uint8Array | undefined,
  most: number,
): Promise<{ code: number; stdout: string; stderr: string }> {
  const child = spawn(program, args, { cwd: '/', stdio: ['pipe', 'pipe', 'pipe'], timeout: most });
  const said = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => {
      said[stream] += text;
    });
  // If the program ends early, its exit code says enough.
  child.stdin.on('error', () => undefined);
  child.stdin.end(stdin);
  const [[code]] = await Promise.all([once(child, 'exit'), once(child.stdout, 'end')]);
  // The login that stays open may keep standard error open too.
  await Promise.race([once(child.stderr, 'end'), sleep(settleMs)]);
  return { code: typeof code === 'number' ? code : 1, ...said };
}

const notLoggedIn = (machine: string, said: string): MinimeError =>
  new MinimeError({
    kind: 'auth-failed',
    message: `You could not be logged in to ${machine}.`,
    cause: said.trim().split('\n').at(-1) ?? '',
    remedy: 'Run this command in a terminal, where ssh can ask you for the password.',
  });
