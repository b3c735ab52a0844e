import { connect } from 'node:net';
import type { HostConfig } from '../../../../../contract/host-api/manifest.ts';
import { hostPaths } from '../../../../../contract/hostPaths.ts';
import { dispatchIdentities } from '../../ssh/ssh.ts';

type Dispatch = NonNullable<HostConfig['dispatch']>;

/** True if something listens there. Never rejects. */
export type Reach = (address: string, port: number) => Promise<boolean>;

const reachWithinMs = 2000;

export const reachByTcp: Reach = (address, port) =>
  new Promise((resolve) => {
    const socket = connect({ host: address, port, timeout: reachWithinMs });
    const settle = (reached: boolean) => (): void => {
      socket.destroy();
      resolve(reached);
    };
    socket.once('connect', settle(true)).once('timeout', settle(false)).once('error', settle(false));
  });

/** What we ask `vmcl dispatch` on the other host to run, see `src/host/api/peers/originalCommand.ts`. */
export const destinationUri = (target: string, port: number): string =>
  `qemu+ssh://root@${target}:${port}/system?command=${encodeURIComponent(hostPaths.dispatchSsh)}&proxy=native`;

/**
 * Memory is sent to, and received at, this address only. A guest that writes faster than the network can
 * transfer is slowed down, otherwise the migration would never finish. An I/O error on the way aborts the
 * migration, not the guest.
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
