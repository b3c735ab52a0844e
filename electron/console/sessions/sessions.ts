import type { Logger } from 'pino';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { HostEntry } from '../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Sections } from '../../../src/contract/host-api/hostState.ts';
import { type Trigger, throttle } from '../../../src/util/throttle.ts';
import type { Clock } from '../clock.ts';
import type { EventHub } from '../events.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import type { HostLink } from './hostLink.ts';
import { createHostSession, type HostSession } from './hostSession.ts';
import type { ProgramChecks } from './openVmcl.ts';
import { Returns } from './returns.ts';

/** Load changes constantly on every host. Nobody could read more frequent updates. */
const LOAD_INTERVAL_MS = 1_000;

/**
 * The sessions of all hosts in the inventory. Methods with a host id throw `not-found` if the host is
 * unknown.
 */
export interface Sessions {
  /** Creates a session for the host without connecting. */
  open(entry: HostEntry): HostSession;
  close(hostId: string): void;
  /** Like `close`, but the session stays connected, and is the caller's to disconnect. */
  detach(hostId: string): void;
  get(hostId: string): HostSession;
  has(hostId: string): boolean;
  /** Restarts vmcl on a host. Does nothing if the host is no longer in the inventory. */
  refreshIfThere(hostId: string): void;
  /** Does nothing if the host is no longer in the inventory. */
  setEntry(entry: HostEntry): void;
  views(): HostView[];
  /** Hosts that can run commands now, by host id. */
  connected(): Map<string, RemoteHost>;
  dispose(): void;
}

export interface SessionsOptions {
  openLink: (entry: HostEntry) => HostLink;
  consoleVersion: string;
  programChecks?: ProgramChecks;
  events: EventHub;
  clock: Clock;
  logger: Logger;
}

export function createSessions(options: SessionsOptions): Sessions {
  const { events, clock, logger, consoleVersion, programChecks } = options;
  const open = new Map<string, HostSession>();

  const loads = new Map<string, Trigger<{ at: number; data: Sections['load'] }>>();

  const returns = new Returns();
  const views = () => [...open.values()].map((session) => session.view());

  const find = (hostId: string) => {
    const found = open.get(hostId);
    if (found === undefined) throw unknownHost();
    return found;
  };

  const detach = (hostId: string) => {
    open.delete(hostId);
    loads.get(hostId)?.cancel();
    loads.delete(hostId);
  };

  const close = (hostId: string) => {
    open.get(hostId)?.disconnect();
    detach(hostId);
  };

  return {
    open(entry) {
      const hostId = entry.id;
      loads.set(
        hostId,
        throttle(LOAD_INTERVAL_MS, (load) =>
          events.emit('host.section', { hostId, section: 'load', ...load }),
        ),
      );
      const session: HostSession = createHostSession({
        entry,
        consoleVersion,
        programChecks,
        clock,
        logger,
        link: options.openLink(entry),
        events: {
          onConnection(connection, lastHeardAt) {
            if (open.has(hostId)) events.emit('host.connection', { hostId, connection, lastHeardAt });
          },
          onSection(section, at, data) {
            if (!open.has(hostId)) return;
            if (section !== 'load') {
              events.emit('host.section', { hostId, section, at, data });
              if (section === 'cluster')
                for (const id of returns.noticed(data as Sections['cluster'], views)) open.get(id)?.connect();
              return;
            }
            loads.get(hostId)?.call({ at, data: data as Sections['load'] });
          },
        },
      });
      open.set(hostId, session);
      return session;
    },
    close,
    detach,
    get: find,
    has: (hostId) => open.has(hostId),
    refreshIfThere: (hostId) => open.get(hostId)?.refresh(),
    setEntry(entry) {
      const session = open.get(entry.id);
      if (session === undefined) return;
      session.setEntry(entry);
      events.emit('host.entry', entry);
    },
    views,
    connected() {
      const hosts = new Map<string, RemoteHost>();
      for (const [hostId, session] of open) {
        const remote = session.remoteIfConnected();
        if (remote !== null) hosts.set(hostId, remote);
      }
      return hosts;
    },
    dispose() {
      for (const hostId of [...open.keys()]) close(hostId);
    },
  };
}

export function unknownHost(): MinimeError {
  return new MinimeError({
    kind: 'not-found',
    message: 'This host is not in the inventory any more.',
    remedy: 'Add it again to go on with it.',
  });
}
