import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import type { FoundEsxi } from '../../../src/contract/console-api/calls/vmwareCalls.ts';
import type { HostAddress, HostEntry } from '../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { EventHub } from '../events.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { SshLinks, VisitedMachine } from '../sessions/sshLink.ts';
import { secretName } from '../ssh/auth/secrets.ts';
import { fingerprint, typeOfKey } from '../ssh/knownHosts/parse.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import { lookAtWorkstation } from './workstation.ts';

interface Found {
  view: FoundEsxi;
  session: Pick<HostSession, 'remote' | 'disconnect'>;
}

/** VMware hosts that wait for the admin to choose their cluster. */
export interface FoundHosts {
  list(): FoundEsxi[];
  /** Logs in without root access, and leaves the inventory alone. Rejects if Minime cannot work there. */
  findWorkstation(address: HostAddress): Promise<void>;
  /** Throws `not-found`. */
  get(id: string): Found;
  /** Logs out, which forgets the password. */
  dismiss(id: string): void;
  dispose(): void;
}

interface FoundHostsOptions {
  inventory: Inventory;
  sessions: Sessions;
  links: Pick<SshLinks, 'open' | 'forgetSecrets' | 'describe'>;
  events: EventHub;
  logger: Logger;
}

function viewOf(id: string, name: string, { hostname, port, hostKey: key }: VisitedMachine): FoundEsxi {
  const type = typeOfKey(key);
  const keys = { hostKey: `${type} ${key.toString('base64')}`, fingerprint: `${type} ${fingerprint(key)}` };
  return { id, name, address: hostname, sshPort: port, ...keys };
}

/**
 * Asks each host without a host program what it is, and takes ESXi hosts out of the inventory. Their connection stays
 * open, so the admin enters the password only once.
 */
export function findEsxiHosts({ inventory, sessions, links, events, logger }: FoundHostsOptions): FoundHosts {
  const found = new Map<string, Found>();
  const asked = new Set<string>();
  const list = (): FoundEsxi[] => [...found.values()].map(({ view }) => view);

  const look = async (id: string): Promise<void> => {
    const session = sessions.get(id);
    const { entry } = session.view();
    if (entry.embedded === true) return;
    const remote = session.remote();
    const [system, name = ''] = (await remote.run(['uname', '-sn'], { maxOutput: 4096 })).stdout.split(/\s+/);
    if (system !== 'VMkernel') return;
    const machine = await links.describe(entry, remote);
    await links.forgetSecrets(entry);
    // Until a Linux host can look after it, the next start of the console finds it again.
    if (
      sessions
        .views()
        .some(({ entry: { embedded }, sections }) => !embedded && sections.cluster?.id !== undefined)
    )
      await inventory.remove(id);
    sessions.detach(id);
    found.set(id, { session, view: viewOf(id, name, machine) });
    events.emit('host.removed', { hostId: id });
    events.emit('vmware.found', { hosts: list() });
  };

  /** A host of the inventory with the same login still needs its stored secrets. */
  const forgetUnlessShared = async (entry: HostEntry, remote: RemoteHost): Promise<void> => {
    const loginOf = (each: HostEntry): Promise<string | undefined> =>
      links.describe(each, remote).then(
        ({ user, hostname, port }) => secretName.password(user, hostname, port),
        () => undefined,
      );
    const [own, ...others] = await Promise.all([entry, ...inventory.list()].map(loginOf));
    if (!others.includes(own)) await links.forgetSecrets(entry);
  };

  const stop = events.onEvent(({ name, data }) => {
    if (name !== 'host.connection') return;
    const { hostId, connection } = data;
    if (connection.state !== 'bare') return void asked.delete(hostId);
    if (asked.has(hostId)) return;
    asked.add(hostId);
    look(hostId).catch((error: unknown) => {
      asked.delete(hostId);
      logger.info({ hostId, err: error }, 'cannot tell which system a host runs');
    });
  });

  return {
    list,
    async findWorkstation(address) {
      const id = randomUUID();
      // A read-only connection asks for no root access.
      const entry: HostEntry = { ...address, id, addedAt: 0, readOnly: true };
      const link = links.open(entry);
      try {
        await link.connect();
        await forgetUnlessShared(entry, link);
        const machine = await links.describe(entry, link);
        const { name, folders } = await lookAtWorkstation(link, machine.user);
        const view = { ...viewOf(id, name, machine), workstation: { user: machine.user, folders } };
        found.set(id, { view, session: { remote: () => link, disconnect: () => link.disconnect() } });
      } catch (error) {
        link.disconnect();
        throw error;
      }
      events.emit('vmware.found', { hosts: list() });
    },
    get(id) {
      const host = found.get(id);
      if (host !== undefined) return host;
      throw new MinimeError({
        kind: 'not-found',
        message: 'Minime is not logged in to this VMware host any more.',
        remedy: 'Add it again.',
      });
    },
    dismiss(id) {
      if (found.has(id) && inventory.find(id) !== undefined)
        inventory
          .remove(id)
          .catch((error: unknown) => logger.warn({ err: error }, 'cannot forget a VMware host'));
      found.get(id)?.session.disconnect();
      if (found.delete(id)) events.emit('vmware.found', { hosts: list() });
    },
    dispose() {
      stop();
      for (const { session } of found.values()) session.disconnect();
    },
  };
}
