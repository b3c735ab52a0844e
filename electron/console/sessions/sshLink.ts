import type { Logger } from 'pino';
import type { HostAddress, HostEntry } from '../../../src/contract/console-api/inventory.ts';
import type { Prompts } from '../prompts/prompts.ts';
import type { SecretStorage } from '../secrets/secretStorage.ts';
import { secretName } from '../ssh/auth/secrets.ts';
import { resolveTarget, type SshEnvironment } from '../ssh/config/resolve.ts';
import { HostConnection, type HostConnectionDeps } from '../ssh/hostConnection.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import type { SshTarget } from '../ssh/target.ts';
import type { HostLink } from './hostLink.ts';

export interface VisitedMachine extends Pick<SshTarget, 'user' | 'hostname' | 'port'> {
  remote: RemoteHost;
  /** In the format of known_hosts. */
  hostKey: Buffer;
}

export interface SshLinks {
  /** Creates the connection of a host. Its questions reach the admin under the host's inventory id. */
  open(entry: HostEntry): HostLink;
  /** Logs in to a machine that is not in the inventory, for one task, without root access. */
  visit<T>(address: HostAddress, work: (machine: VisitedMachine) => Promise<T>): Promise<T>;
  /** Where a connection of `open` leads, and which key that machine has shown. */
  describe(entry: HostEntry, remote: RemoteHost): Promise<VisitedMachine>;
  /**
   * Deletes the host's own secrets from the storage. Secrets of keys and jump hosts stay, since other hosts
   * may use them.
   */
  forgetSecrets(entry: HostEntry): Promise<void>;
}

export function createSshLinks(options: {
  prompts: Prompts;
  secretStorage: SecretStorage;
  logger: Logger;
  /**
   * Home directory, user and agent for logins: for an entry of the inventory, or for other machines if there
   * is none.
   */
  environmentOf: (entry?: HostEntry) => SshEnvironment;
}): SshLinks {
  const { prompts, secretStorage, logger, environmentOf } = options;
  /** Questions reach the admin under this id. */
  const dependenciesOf = (hostId: string, environment: SshEnvironment): HostConnectionDeps => ({
    secretStore: secretStorage,
    logger,
    environment,
    prompter: {
      hostKey: (question, signal) => prompts.ask({ ...question, hostId }, signal),
      secret: (question, signal) => {
        const canRemember = question.canRemember && secretStorage.kind !== 'memory';
        return prompts.ask({ ...question, hostId, canRemember }, signal);
      },
    },
  });
  return {
    open: (entry) =>
      new HostConnection(
        entry,
        dependenciesOf(entry.id, environmentOf(entry)),
        // Three streams: the running vmcl, its successor, and an aborted attempt that is still closing. With
        // six commands and one session for stopping programs, that makes the ten sessions that sshd allows.
        { limits: { commands: 6, streams: 3 }, needsRoot: entry.readOnly !== true },
      ),
    async visit(address, work) {
      const environment = environmentOf();
      const connection = new HostConnection(address, dependenciesOf(address.address, environment), {
        needsRoot: false,
      });
      try {
        const { user, hostname, port } = await resolveTarget(address, environment);
        await connection.connect();
        const hostKey = connection.hostKey ?? Buffer.alloc(0);
        return await work({ remote: connection, hostKey, user, hostname, port });
      } finally {
        connection.disconnect();
      }
    },
    async describe(entry, remote) {
      const { user, hostname, port } = await resolveTarget(entry, environmentOf(entry));
      const hostKey = remote instanceof HostConnection ? remote.hostKey : null;
      return { remote, hostKey: hostKey ?? Buffer.alloc(0), user, hostname, port };
    },
    async forgetSecrets(entry) {
      try {
        const { user, hostname, port } = await resolveTarget(entry, environmentOf(entry));
        await secretStorage.delete(secretName.password(user, hostname, port));
        await secretStorage.delete(secretName.sudo(user, hostname, port));
      } catch (error) {
        // The host has already been removed from the inventory. A locked keyring is no reason to keep it.
        logger.warn(
          { host: entry.address, err: error },
          'stored secrets of a removed host could not be deleted',
        );
      }
    },
  };
}
