import { createHash } from 'node:crypto';
import { homedir, hostname as localHostname, userInfo } from 'node:os';
import { join } from 'node:path';
import type { HostAddress } from '../../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Identity, SshTarget } from '../target.ts';
import { type Hop, hopOfCommand, parseProxyJump } from './jump.ts';
import { type HostSettings, readSettings } from './settings.ts';

/** The properties of this machine that affect logins. Tests can provide others. */
export interface SshEnvironment {
  home: string;
  localUser: string;
  /** Socket or pipe of the SSH agent. Null if there is none. */
  agent: string | null;
  /** The folder of the system-wide ssh_config and ssh_known_hosts. */
  systemFolder: string;
}

export function systemEnvironment(): SshEnvironment {
  const windows = process.platform === 'win32';
  return {
    home: homedir(),
    localUser: userInfo().username,
    agent: process.env['SSH_AUTH_SOCK'] ?? (windows ? '\\\\.\\pipe\\openssh-ssh-agent' : null),
    systemFolder: windows ? `${process.env['PROGRAMDATA'] ?? 'C:\\ProgramData'}\\ssh` : '/etc/ssh',
  };
}

const DEFAULT_IDENTITIES = ['id_ed25519', 'id_ecdsa', 'id_rsa'];
const MAX_JUMPS = 8;

/**
 * Applies ~/.ssh/config and /etc/ssh/ssh_config to an address. Values entered by the admin take precedence.
 * Rejects with `invalid-input` if the configuration is invalid, and with `unsupported` if a ProxyCommand does
 * more than connect through another host.
 */
export function resolveTarget(address: HostAddress, environment: SshEnvironment): Promise<SshTarget> {
  return resolve(address, environment, null, 0);
}

/**
 * `hops` is the route to this host if another host's configuration defines it. Null if the host's own
 * configuration does.
 */
async function resolve(
  address: HostAddress,
  environment: SshEnvironment,
  hops: Hop[] | null,
  depth: number,
): Promise<SshTarget> {
  const label = address.address;
  const settings = await readSettings(environment, { host: label, user: address.user });
  const ssh = join(environment.home, '.ssh');
  const user = address.user ?? settings.one('user') ?? environment.localUser;
  const port = address.port ?? Number(settings.one('port') ?? 22);
  const bare: Tokens = { hostname: label, original: label, port, user, ...environment };
  const configured = settings.one('hostname');
  const hostname = configured === undefined ? label : expandTokens(configured, bare);
  const alias = settings.one('hostkeyalias');
  const isJump = settings.firstOf('proxyjump', 'proxycommand') === 'proxyjump';
  const jump = isJump ? settings.one('proxyjump') : undefined;
  const tokens = {
    ...bare,
    hostname,
    ...(alias === undefined ? {} : { hostKeyAlias: alias }),
    ...(jump === undefined ? {} : { jump }),
  };
  const path = (each: string) => expandPath(each, tokens, ssh);
  const filesOf = (keyword: string, fallback: string[]) => {
    const files = settings.all(keyword);
    if (files[0] === undefined) return fallback;
    return files[0].toLowerCase() === 'none' ? [] : files.map(path);
  };
  // With `none` or /dev/null, ssh remembers no host. Minime checks every host key, so it needs a file for them.
  const ownKnownHosts = filesOf('userknownhostsfile', []).filter((file) => file !== '/dev/null');
  const way = (hops ?? hopsOf(settings, label)).filter(
    (hop) => hop.address !== label && hop.address !== hostname,
  );
  const last = way.at(-1);
  if (last !== undefined && depth === MAX_JUMPS) throw tooManyJumps(label);
  return {
    label,
    hostname,
    port,
    user,
    hostKeyAlias: alias,
    identities: identities(address, settings, path, ssh),
    identitiesOnly: settings.isYes('identitiesonly'),
    agent: agentOf(settings, environment, path),
    knownHosts: [
      ...(ownKnownHosts.length > 0 ? ownKnownHosts : [join(ssh, 'known_hosts'), join(ssh, 'known_hosts2')]),
      ...filesOf('globalknownhostsfile', [
        join(environment.systemFolder, 'ssh_known_hosts'),
        join(environment.systemFolder, 'ssh_known_hosts2'),
      ]),
    ],
    hashKnownHosts: settings.isYes('hashknownhosts'),
    ...(last === undefined
      ? {}
      : { jump: await resolve(last, environment, way.length === 1 ? null : way.slice(0, -1), depth + 1) }),
  };
}

/** The first of ProxyJump and ProxyCommand counts, even if it is `none`. */
function hopsOf(settings: HostSettings, label: string): Hop[] {
  const first = settings.firstOf('proxyjump', 'proxycommand');
  if (first === 'proxyjump') return parseProxyJump(settings.one(first) ?? 'none', label);
  const command = settings.all('proxycommand').join(' ');
  if (command === '' || command.toLowerCase() === 'none') return [];
  const hop = hopOfCommand(command);
  if (hop !== null) return [hop];
  throw new MinimeError({
    kind: 'unsupported',
    host: label,
    message: `The SSH configuration reaches ${label} through a ProxyCommand, which Minime does not run.`,
    cause: `ProxyCommand ${command}`,
    remedy: 'Use ProxyJump for this host in ~/.ssh/config.',
  });
}

/** As in ssh, the default key files are used only if the configuration names none. */
function identities(
  address: HostAddress,
  settings: HostSettings,
  path: (each: string) => string,
  ssh: string,
): Identity[] {
  const configured = settings.all('identityfile');
  const list: Identity[] =
    configured.length > 0
      ? configured
          .filter((each) => each.toLowerCase() !== 'none')
          .map((each) => ({ path: path(each), origin: 'config' }))
      : DEFAULT_IDENTITIES.map((name) => ({ path: join(ssh, name), origin: 'default' }));
  if (address.identityFile !== undefined) {
    const entered = path(address.identityFile);
    return [{ path: entered, origin: 'entered' }, ...list.filter((each) => each.path !== entered)];
  }
  return list;
}

function agentOf(
  settings: HostSettings,
  environment: SshEnvironment,
  path: (each: string) => string,
): string | null {
  const value = settings.one('identityagent');
  if (value === undefined || value === 'SSH_AUTH_SOCK') return environment.agent;
  if (value.toLowerCase() === 'none') return null;
  return value.startsWith('$') && !value.startsWith('${')
    ? (process.env[value.slice(1)] ?? null)
    : path(value);
}

function tooManyJumps(label: string): MinimeError {
  return new MinimeError({
    kind: 'invalid-input',
    host: label,
    message: `The jump hosts lead in a circle, or through more than ${MAX_JUMPS} hosts.`,
    remedy: 'Correct ProxyJump in ~/.ssh/config.',
  });
}

/** The values for the percent tokens of ssh_config(5), TOKENS. */
interface Tokens {
  /** %h */ hostname: string;
  /** %n, and %k without `hostKeyAlias` */ original: string;
  /** %p */ port: number;
  /** %r */ user: string;
  /** %u */ localUser: string;
  /** %d and ~ */ home: string;
  /** %k */ hostKeyAlias?: string;
  /** %j */ jump?: string;
}

/** Throws `invalid-input` for an unknown token, at which ssh stops too. */
function expandTokens(text: string, tokens: Tokens): string {
  const local = localHostname();
  const jump = tokens.jump ?? '';
  const values: Record<string, string> = {
    h: tokens.hostname,
    n: tokens.original,
    p: String(tokens.port),
    r: tokens.user,
    u: tokens.localUser,
    d: tokens.home,
    k: tokens.hostKeyAlias ?? tokens.original,
    j: jump,
    l: local,
    L: local.replace(/\..*$/, ''),
    i: String(process.getuid?.() ?? ''),
    C: createHash('sha1')
      .update(`${local}${tokens.hostname}${tokens.port}${tokens.user}${jump}`)
      .digest('hex'),
    '%': '%',
  };
  return text.replace(/%(.?)/g, (whole, letter: string) => {
    const value = values[letter];
    if (value !== undefined) return value;
    throw new MinimeError({
      kind: 'invalid-input',
      host: tokens.original,
      message: `“${text}” in the SSH configuration has the unknown token ${whole}.`,
      remedy: 'Correct it in ~/.ssh/config. A percent sign itself is written %%.',
    });
  });
}

/** Expands ~, ${VARIABLES} and tokens in a path. Relative paths start from `folder`. */
function expandPath(path: string, tokens: Tokens, folder: string): string {
  const withVariables = path.replace(/\$\{(\w+)\}/g, (whole, name: string) => process.env[name] ?? whole);
  const expanded = expandTokens(withVariables, tokens);
  if (expanded === '~') return tokens.home;
  if (expanded.startsWith('~/')) return join(tokens.home, expanded.slice(2));
  return /^(\/|\\\\|[A-Za-z]:[\\/])/.test(expanded) ? expanded : join(folder, expanded);
}
