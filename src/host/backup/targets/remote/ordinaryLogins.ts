import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import type { MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import type { LoginReport } from '../../../../contract/backups/vaultLogins.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Logins } from '../../../ports/logins.ts';
import type { Runner } from '../../../ports/runner.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { alias, findKnownKey, typeOf } from './knownKey.ts';

export interface SshFolders {
  /** Root's keys and `config`. Without it, ssh finds its configuration as it always does. */
  own?: string;
  /** The host keys of this host. */
  system?: string;
}

const attemptMs = 25_000;
const largestKeyBytes = 32 * 1024;
const longestText = 2000;

/** Tries what an intruder with root would try first: plain `ssh`, with its configuration and every key in `~/.ssh`. */
export const ordinaryLogins = (runner: Runner, folders: SshFolders = {}): Logins => ({
  tryAt: (place) =>
    tryAt(runner, folders, place).catch((error: unknown) => ({
      logins: [],
      untried: toErrorInfo(error).message.slice(0, longestText),
    })),
});

async function tryAt(runner: Runner, folders: SshFolders, place: MachinePlace): ReturnType<Logins['tryAt']> {
  const { own = join(userInfo().homedir, '.ssh'), system = '/etc/ssh' } = folders;
  const hostKey = place.hostKey ?? (await findKnownKey(runner, place));
  if (hostKey === undefined) return { logins: [], untried: 'It does not know the host key of that machine.' };
  const hostKeys = [
    ...(await namesIn(system))
      .filter((name) => /^ssh_host_.*\.pub$/.test(name))
      .map((name) => join(system, name)),
    ...(await configuredHostKeys(runner, folders)),
  ];
  for (const path of hostKeys)
    if ((await publicHalf(path))?.split(' ')[1] === hostKey) return { isSelf: true, logins: [] };

  const keys = await filesWith(own, /^-----BEGIN [A-Z ]*PRIVATE KEY-----/);
  const folder = await mkdtemp(join(tmpdir(), 'minime-'));
  try {
    const known = join(folder, 'known_hosts');
    await writeAtomically(known, `${alias} ${typeOf(hostKey)} ${hostKey}\n`);
    const ssh = sshTo(place, known, folders);
    const logins: LoginReport['logins'] = [];
    let untried: string | undefined;
    let address: string | undefined;
    for (const user of new Set([place.user, 'root'])) {
      const attempt = async (files: readonly string[], more: readonly string[] = []): Promise<Attempt> => {
        const argv = [...ssh, ...more, ...files.flatMap((file) => ['-i', file]), '-l', user];
        return await runner
          .run([...argv, '--', place.machine, 'exit'], { timeoutMs: attemptMs })
          .then(readAttempt, (error: unknown) => ({ outcome: 'untried', why: toErrorInfo(error).message }));
      };
      let found = await attempt(keys);
      if (found.outcome === 'cut-off')
        found = await eachAlone(runner, [...ssh, '-l', user], place, keys, attempt);
      address ??= found.address;
      if (found.outcome === 'in') logins.push({ user, key: found.key, line: await publicHalf(found.key) });
      else if (found.outcome !== 'refused')
        untried ??= found.why?.slice(0, longestText) ?? 'ssh gave no reason.';
    }
    return { logins, untried, card: await cardOf(runner, address) };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** sshd takes only some keys in one connection, and the one that works may come later. */
async function eachAlone(
  runner: Runner,
  ssh: readonly string[],
  { machine }: MachinePlace,
  keys: readonly string[],
  attempt: (files: readonly string[], more: readonly string[]) => Promise<Attempt>,
): Promise<Attempt> {
  const settings = await runner.must([...ssh, ...keys.flatMap((key) => ['-i', key]), '-G', '--', machine]);
  const named = [...settings.matchAll(/^identityfile (.+)$/gm)].map(([, path = '']) => path);
  // ssh adds the keys of its configuration to any that it is given, so it gets no configuration here.
  const all = [...new Set([...keys, ...named])];
  let found: Attempt = { outcome: 'refused' };
  for (let at = 0; at < all.length && found.outcome === 'refused'; at += keysAtOnce)
    found = await attempt(all.slice(at, at + keysAtOnce), ['-F', 'none', '-o', 'IdentitiesOnly=yes']);
  // The keys of an agent have no file, and so were not tried here.
  const agent = await runner.run(['ssh-add', '-l']);
  return found.outcome === 'refused' && agent.code === 0
    ? { outcome: 'untried', why: 'Its ssh-agent has more keys than that machine lets it try.' }
    : found;
}

/** Fewer than the `MaxAuthTries` of hardened machines. */
const keysAtOnce = 2;

/** It goes straight to the machine, as the hosts do for the vault, and leaves out what the configuration would start. */
function sshTo({ machine, port }: MachinePlace, known: string, { own }: SshFolders): string[] {
  const options = {
    HostName: machine,
    ProxyCommand: 'none',
    BatchMode: 'yes',
    ControlPath: 'none',
    ClearAllForwardings: 'yes',
    ForwardAgent: 'no',
    ForwardX11: 'no',
    PermitLocalCommand: 'no',
    RemoteCommand: 'none',
    StrictHostKeyChecking: 'yes',
    UpdateHostKeys: 'no',
    CheckHostIP: 'no',
    UserKnownHostsFile: known,
    HostKeyAlias: alias,
    ConnectTimeout: '10',
  };
  return [
    ...['ssh', '-v', '-T', '-p', String(port)],
    ...(own === undefined ? [] : ['-F', join(own, 'config')]),
    ...Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`]),
  ];
}

interface Attempt {
  /** `cut-off`: the machine hung up before all keys were offered. */
  outcome: 'in' | 'refused' | 'cut-off' | 'untried';
  why?: string | undefined;
  key?: string | undefined;
  address?: string | undefined;
}

/** A login counts as refused only if the machine itself has refused it. */
function readAttempt({ code, stderr }: { code: number; stderr: string }): Attempt {
  const lines = stderr.split(/\r?\n/).filter((line) => line !== '');
  const last = (pattern: RegExp): string | undefined =>
    lines.flatMap((line) => pattern.exec(line)?.[1] ?? []).at(-1);
  const address = last(/^debug1: Connecting to \S+ \[(.+)\] port/);
  if (last(/^(?:debug1: )?(Authenticated) to /) !== undefined || code === 0)
    return { outcome: 'in', address, key: last(/^debug1: Server accepts key: (.{1,1000}?) \S+ SHA256:/) };
  const why = lines.findLast((line) => !line.startsWith('debug1: '));
  if (stderr.includes('Too many authentication failures')) return { outcome: 'cut-off', address, why };
  return { outcome: /: Permission denied \(.*\)\.$/.test(why ?? '') ? 'refused' : 'untried', address, why };
}

/** A folder that cannot be read is an error, since it may hold a key. */
async function filesWith(folder: string, beginning: RegExp): Promise<string[]> {
  const unlessGone = (error: NodeJS.ErrnoException): undefined => {
    if (error.code !== 'ENOENT') throw error;
  };
  const found: string[] = [];
  for (const name of ((await readdir(folder).catch(unlessGone)) ?? []).sort()) {
    const path = join(folder, name);
    const about = await stat(path).catch(unlessGone);
    const isCandidate = about?.isFile() === true && about.size <= largestKeyBytes;
    if (isCandidate && beginning.test(await readFile(path, 'latin1'))) found.push(path);
  }
  return found;
}

/** sshd may keep its keys elsewhere. */
async function configuredHostKeys(runner: Runner, { system }: SshFolders): Promise<string[]> {
  if (system !== undefined) return [];
  const { stdout = '' } = (await runner.run(['sshd', '-T']).catch(() => undefined)) ?? {};
  return [...stdout.matchAll(/^hostkey (.+)$/gm)].map(([, path = '']) => path);
}

/** The type and the key, as in `authorized_keys`. */
async function publicHalf(path: string | undefined): Promise<string | undefined> {
  if (path?.startsWith('/') !== true) return undefined;
  const text = await readFile(path.endsWith('.pub') ? path : `${path}.pub`, 'utf8').catch(() => '');
  return /^[\w@.-]+ [\w+/=]{1,1900}(?=\s|$)/.exec(text)?.[0];
}

async function cardOf(runner: Runner, address: string | undefined): Promise<string | undefined> {
  if (address === undefined) return undefined;
  const found = await runner.run(['ip', 'neighbour', 'show', 'to', address]).catch(() => undefined);
  return /\blladdr (\S+)/.exec(found?.stdout ?? '')?.[1];
}
