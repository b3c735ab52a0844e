import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { MinimeError } from '../../../../contract/errors.ts';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { toolEnvironment } from '../../linux/runner/startTool.ts';
import { explainedByFips } from '../../linux/ssh/fips.ts';
import { sshCommand } from '../../linux/ssh/ssh.ts';
import { addAgain, failure, tooSlow } from '../wire/failures.ts';

const loginMs = 30_000;
const greeting = 'minime-is-in';

export interface MasterOptions {
  address: VmwareAddress;
  privateKey: string;
  /** In memory. Each connection gets a folder in it. */
  folder: string;
}

/** A process of `ssh`. */
export interface Channel {
  process: ChildProcessWithoutNullStreams;
  /** `said`: the end of its standard error. The code is 255 if `ssh` itself has failed. */
  ended: Promise<{ code: number; said: string }>;
  stop: () => void;
}

/** A login, which all channels share. */
export interface Master {
  ended: Promise<unknown>;
  open(what: { command: string } | { subsystem: string }): Channel;
  stop: () => void;
}

export const sshOf = ({ name }: Pick<VmwareAddress, 'name'>): string => `SSH on ${name}`;

export function sshFailure({ name }: Pick<VmwareAddress, 'name'>, said: string): MinimeError {
  const last = said.trim().split('\n').at(-1) ?? '';
  if (last.includes('Permission denied'))
    return failure('auth-failed', `${name} does not accept the SSH key of Minime.`, addAgain, last);
  if (last.includes('Host key verification failed'))
    return failure(
      'host-key-changed',
      `${name} does not have the SSH host key that it had when it was added.`,
      `Find out which. If it was reinstalled: ${addAgain}`,
      'It was reinstalled, or someone is intercepting the connection.',
    );
  return failure(
    'unreachable',
    `${sshOf({ name })} cannot be reached.`,
    'Check that the host is on, and that its SSH server (on ESXi: TSM-SSH) runs and starts with the host.',
    last,
  );
}

function start([program = '', ...args]: readonly string[], cwd: string): Channel {
  const process = spawn(program, args, { cwd, env: toolEnvironment() });
  let said = '';
  process.stderr.on('data', (chunk: Buffer) => {
    said = `${said}${chunk.toString()}`.slice(-8000);
  });
  // The end of the process tells more.
  process.stdin.on('error', () => undefined);
  const ended = new Promise<{ code: number; said: string }>((resolve) => {
    process.once('error', (error) => resolve({ code: 255, said: error.message }));
    process.once('close', (code) => resolve({ code: code ?? 255, said }));
  });
  const stop = (): void => {
    process.kill('SIGTERM');
    // The master holds the other ends of these, so they would stay open.
    for (const stream of [process.stdin, process.stdout, process.stderr]) stream.destroy();
  };
  return { process, ended, stop };
}

/** Also removes those of processes that were killed. */
async function newFolder(all: string): Promise<string> {
  await mkdir(all, { recursive: true, mode: 0o700 });
  for (const name of await namesIn(all)) {
    if (!existsSync(`/proc/${name.split('-')[0]}`))
      await rm(join(all, name), { recursive: true, force: true });
  }
  return await mkdtemp(join(all, `${process.pid}-`));
}

export async function logIn({ address, privateKey, folder: all }: MasterOptions): Promise<Master> {
  const folder = await newFolder(all);
  await writeFile(join(folder, 'key'), privateKey, { mode: 0o600 });
  await writeFile(join(folder, 'known_hosts'), `esxi ${address.hostKey}\n`);
  // Paths are relative, since that of a socket must be short.
  const ssh = (options: Record<string, string>): string[] =>
    sshCommand(
      { login: `${address.workstation?.user ?? 'root'}@${address.address}`, port: address.sshPort },
      { ControlPath: 'socket', ...options },
    );
  const argv = ssh({
    ControlMaster: 'yes',
    IdentityFile: 'key',
    IdentityAgent: 'none',
    UserKnownHostsFile: 'known_hosts',
    HostKeyAlias: 'esxi',
    UpdateHostKeys: 'no',
    ConnectTimeout: '10',
    ServerAliveInterval: '5',
    ServerAliveCountMax: '4',
  });
  // It reads from this process, and so ends with it. Any shell understands it.
  const master = start([...argv, `echo ${greeting}; exec cat`], folder);
  const { stop } = master;
  void master.ended.then(() => rm(folder, { recursive: true, force: true })).catch(() => undefined);
  const refusal = await new Promise<MinimeError | undefined>((resolve) => {
    const finish = (error?: MinimeError): void => {
      limit.cancel();
      resolve(error);
    };
    const limit = timeLimit(loginMs, () => finish(tooSlow(sshOf(address), loginMs)));
    let output = '';
    master.process.stdout.on('data', (chunk: Buffer) => {
      output = `${output}${chunk.toString()}`.slice(-200);
      if (output.includes(greeting)) finish();
    });
    void master.ended.then(({ said }) => finish(sshFailure(address, said)));
  });
  await rm(join(folder, 'key'), { force: true });
  if (refusal !== undefined) {
    stop();
    throw explainedByFips(refusal, {
      name: address.name,
      hostKey: address.hostKey.split(' ')[1],
      remedy: addAgain,
    });
  }
  // Without its master, a channel would make a connection of its own.
  const [program = '', ...options] = ssh({ ProxyCommand: 'false' });
  return {
    ended: master.ended,
    open: (what) =>
      start(
        'command' in what ? [program, ...options, what.command] : [program, '-s', ...options, what.subsystem],
        folder,
      ),
    stop,
  };
}
