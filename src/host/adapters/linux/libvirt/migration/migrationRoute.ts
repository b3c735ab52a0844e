import { connect } from 'node:net';
import type { HostConfig } from '../../../../../contract/host-api/manifest.ts';
import { hostPaths } from '../../../../../contract/hostPaths.ts';
import { dispatchIdentities, type PeerRoute } from '../../ssh/ssh.ts';

type Dispatch = NonNullable<HostConfig['dispatch']>;

/** `refused`: nothing listens there, but no firewall is in the way. Never rejects. */
export type Reach = (address: string, port: number) => Promise<'open' | 'refused' | 'blocked'>;

const reachWithinMs = 2000;
/** libvirt hands its ports out from the first, so no QEMU waits at this one, and takes a probe for its VM. */
const lastMigrationPort = 49215;

export const reachByTcp: Reach = (address, port) =>
  new Promise((resolve) => {
    const socket = connect({ host: address, port, timeout: reachWithinMs });
    const settle = (answer: Awaited<ReturnType<Reach>>): void => {
      socket.destroy();
      resolve(answer);
    };
    socket
      .once('connect', () => settle('open'))
      .once('timeout', () => settle('blocked'))
      .once('error', ({ code }: NodeJS.ErrnoException) =>
        settle(code === 'ECONNREFUSED' ? 'refused' : 'blocked'),
      );
  });

/**
 * The first route on which the other host answers. An admin's own firewall may let migrations through on only
 * some links, and those come first. If it seems to block all, libvirt may just use other ports.
 */
export async function routeThatWorks(
  routes: readonly PeerRoute[],
  reach: Reach,
): Promise<PeerRoute | undefined> {
  let answering: PeerRoute | undefined;
  for (const route of routes) {
    if ((await reach(route.address, route.port)) !== 'open') continue;
    if (routes.length === 1 || (await reach(route.address, lastMigrationPort)) !== 'blocked') return route;
    answering ??= route;
  }
  return answering;
}

/** What we ask `vmcl dispatch` on the other host to run, see `src/host/api/peers/originalCommand.ts`. */
export const destinationUri = (target: string, port: number): string =>
  `qemu+ssh://root@${target}:${port}/system?command=${encodeURIComponent(hostPaths.dispatchSsh)}&proxy=native`;

/**
 * Memory is sent to, and received at, this address only. A guest that writes faster than the network can
 * transfer is slowed down, in steps twice as large as QEMU's, since each takes two passes over its memory. An
 * I/O error on the way aborts the migration, not the guest.
 */
export function migrateArguments(
  uuid: string,
  target: string,
  { address, port, unsafe }: { address: string; port: number; unsafe: boolean },
): string[] {
  const host = address.includes(':') ? `[${address}]` : address;
  return [
    'migrate',
    uuid,
    destinationUri(target, port),
    '--live',
    '--persistent',
    '--auto-converge',
    '--auto-converge-increment',
    '20',
    '--abort-on-error',
    ...(unsafe ? ['--unsafe'] : []),
    '--migrateuri',
    `tcp://${host}`,
    '--listen-address',
    address,
  ];
}

/**
 * For `dispatch-ssh`: hosts by their names in the cluster, under which their keys are known. SSH never
 * prompts, and notices a dead peer.
 */
export function dispatchSshConfig(dispatch: Dispatch, chosen: Readonly<Record<string, string>>): string {
  const hosts = Object.entries(dispatch.hosts).flatMap(([name, [first = name]]) => [
    `Host ${name}`,
    `  HostName ${chosen[name] ?? first}`,
    `  HostKeyAlias ${name}`,
  ]);
  return `${[
    ...hosts,
    'Host *',
    ...dispatchIdentities.map((path) => `  IdentityFile ${path}`),
    '  IdentitiesOnly yes',
    `  UserKnownHostsFile ${hostPaths.dispatch}/known_hosts`,
    '  GlobalKnownHostsFile /dev/null',
    '  StrictHostKeyChecking yes',
    '  CheckHostIP no',
    '  BatchMode yes',
    '  PreferredAuthentications publickey',
    '  ConnectTimeout 5',
    '  ServerAliveInterval 5',
    '  ServerAliveCountMax 3',
    '  ControlPath none',
    '  LogLevel ERROR',
  ].join('\n')}\n`;
}
