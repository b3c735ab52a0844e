import type { Logger } from 'pino';
import type { FoundEsxi } from '../../../src/contract/console-api/calls/vmwareCalls.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { EventHub } from '../events.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { SshLinks } from '../sessions/sshLink.ts';
import { fingerprint, typeOfKey } from '../ssh/knownHosts/parse.ts';

interface Found {
  view: FoundEsxi;
  session: HostSession;
}

/** ESXi hosts that wait for the admin to choose their cluster. */
export interface FoundHosts {
  list(): FoundEsxi[];
  /** Throws `not-found`. */
  get(id: string): Found;
  /** Logs out, which forgets the password. */
  dismiss(id: string): void;
  dispose(): void;
}

interface FoundHostsOptions {
  inventory: Inventory;
  sessions: Sessions;
  links: Pick<SshLinks, 'forgetSecrets' | 'describe'>;
  events: EventHub;
  logger: Logger;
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
    const { hostname: address, port: sshPort, hostKey: key } = await links.describe(entry, remote);
    await links.forgetSecrets(entry);
    await inventory.remove(id);
    sessions.detach(id);
    const type = typeOfKey(key);
    const keys = { hostKey: `${type} ${key.toString('base64')}`, fingerprint: `${type} ${fingerprint(key)}` };
    found.set(id, { session, view: { id, name, address, sshPort, ...keys } });
    events.emit('host.removed', { hostId: id });
    events.emit('vmware.found', { hosts: list() });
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
    get(id) {
      const host = found.get(id);
      if (host !== undefined) return host;
      throw new MinimeError({
        kind: 'not-found',
        message: 'Minime is not logged in to this ESXi host any more.',
        remedy: 'Add it again.',
      });
    },
    dismiss(id) {
      found.get(id)?.session.disconnect();
      if (found.delete(id)) events.emit('vmware.found', { hosts: list() });
    },
    dispose() {
      stop();
      for (const { session } of found.values()) session.disconnect();
    },
  };
}
