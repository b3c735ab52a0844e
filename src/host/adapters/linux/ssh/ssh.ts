import { spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { hostPaths } from '../../../../contract/hostPaths.ts';

/** A process that speaks JSON-RPC on its standard streams. */
export interface Transport {
  input: Writable;
  output: Readable;
  /** Resolves when the process has ended, with the last line of its standard error. */
  ended: Promise<string>;
  stop(): void;
  pace?: Pace | undefined;
}

/** Counts bytes of disk data that a connection carries, and resolves when it may carry more. */
export type Pace = (bytes: number) => Promise<void>;

/** `bulkTo`: the address or name of the other end, if the connection carries disk data. */
export type OpenTransport = (argv: readonly string[], bulkTo?: string) => Transport;

const keptStderr = 2000;

/**
 * The `ssh` command line. Ignores the configuration of user and system, and never prompts. `options` must at
 * least contain the paths of this host's key and of the known host keys.
 */
export function sshCommand(
  { login, port }: { login: string; port: number },
  options: Readonly<Record<string, string | readonly string[]>>,
): string[] {
  const all = {
    IdentitiesOnly: 'yes',
    GlobalKnownHostsFile: '/dev/null',
    StrictHostKeyChecking: 'yes',
    CheckHostIP: 'no',
    BatchMode: 'yes',
    PreferredAuthentications: 'publickey',
    ControlPath: 'none',
    LogLevel: 'ERROR',
    ...options,
  };
  return [
    ...['ssh', '-F', 'none', '-T', '-p', String(port)],
    ...Object.entries(all).flatMap(([name, values]) =>
      [values].flat().flatMap((value) => ['-o', `${name}=${value}`]),
    ),
    ...['--', login],
  ];
}

/**
 * A busy host may take longer to answer than we allow during a failover. Processors have instructions for AES, and none for
 * the default, ChaCha20. `^` only puts it first, and needs OpenSSH 8.1.
 */
export const forDiskData = {
  ServerAliveInterval: '10',
  ServerAliveCountMax: '3',
  Ciphers: '^aes128-gcm@openssh.com',
};

/** `ssh` skips a file that is missing. Only clusters with a host in FIPS mode have the first. */
export const dispatchIdentities = [`${hostPaths.dispatch}/id_ecdsa`, `${hostPaths.dispatch}/id_ed25519`];

/** One network over which another host of the cluster can be reached. */
export interface PeerRoute {
  node: string;
  address: string;
  port: number;
  /** This host's address on that network. The other host accepts our key only from there. */
  own?: string | undefined;
}

/** In Corosync's order, which is for calls: bulk data takes `bulkRoutes`. Empty if this host does not know how to reach the node. */
export function routesToPeer(config: HostConfig | undefined, node: string): PeerRoute[] {
  const { port, hosts = {} } = config?.dispatch ?? {};
  const own = hosts[config?.nodeName ?? ''] ?? [];
  return port === undefined
    ? []
    : (hosts[node] ?? []).map((address, link) => ({ node, address, port, own: own[link] }));
}

/**
 * Host keys are stored under node names, whichever address we use. Notices a dead peer within about 4 s,
 * unless `options` change that.
 */
export const sshToPeer = (
  { node, address, port, own }: PeerRoute,
  options: Readonly<Record<string, string>> = {},
): string[] =>
  sshCommand(
    { login: `root@${address}`, port },
    {
      IdentityFile: dispatchIdentities,
      UserKnownHostsFile: `${hostPaths.dispatch}/known_hosts`,
      HostKeyAlias: node,
      ConnectTimeout: '2',
      ServerAliveInterval: '2',
      ServerAliveCountMax: '2',
      ...(own === undefined ? {} : { BindAddress: own }),
      ...options,
    },
  );

export const openProcess: OpenTransport = ([program = '', ...args]) => {
  const child = spawn(program, args, { cwd: '/', stdio: ['pipe', 'pipe', 'pipe'] });
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => {
    said = `${said}${chunk.toString('utf8')}`.slice(-keptStderr);
  });
  // The end of the process is reported through `ended`.
  child.stdin.on('error', () => undefined);
  const ended = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('close', () => resolve(said.trim().split('\n').at(-1) ?? ''));
  });
  return { input: child.stdin, output: child.stdout, ended, stop: () => child.kill('SIGTERM') };
};
