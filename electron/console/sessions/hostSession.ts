import type { Logger } from 'pino';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { Connection, HostEntry } from '../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { type SectionName, type Sections, sectionNames } from '../../../src/contract/host-api/hostState.ts';
import type { Clock } from '../clock.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import type { HostState } from '../ssh/state.ts';
import type { HostLink } from './hostLink.ts';
import type { FoundVmcl, ProgramChecks } from './openVmcl.ts';
import { createSectionStore } from './sectionStore.ts';
import type { VmclClient } from './vmclClient.ts';
import { VmclKeeper } from './vmclKeeper.ts';

/** The answer of a host may have been on its way for this many milliseconds. */
const CLOCKS_AGREE_MS = 2_000;

/** Receives the changes of a session. */
export interface SessionEvents {
  onConnection: (connection: Connection, lastHeardAt: number | null) => void;
  onSection: (name: SectionName, at: number, data: Sections[SectionName]) => void;
}

/** One host of the inventory: its connection, its `vmcl serve` process, and the sections it last reported. */
export interface HostSession {
  view(): HostView;
  connect(): void;
  disconnect(): void;
  /**
   * Restarts vmcl, for example after a deployment has changed it. The old process answers calls until the new
   * one is ready.
   */
  refresh(): void;
  /** Call after the host's entry in the inventory has changed. */
  setEntry(entry: HostEntry): void;
  /** Stores the result of the membership challenge. It is valid until the connection or its vmcl ends. */
  setProof(proof: Connection['proof']): void;
  /** Throws a MinimeError if the SSH connection is not up. */
  remote(): RemoteHost;
  remoteIfConnected(): RemoteHost | null;
  /** Throws a MinimeError if the host is not online. */
  vmcl(): VmclClient;
}

export interface HostSessionOptions {
  entry: HostEntry;
  link: HostLink;
  consoleVersion: string;
  programChecks?: ProgramChecks | undefined;
  events: SessionEvents;
  clock: Clock;
  logger: Logger;
}

export function createHostSession(options: HostSessionOptions): HostSession {
  return new Session(options);
}

class Session implements HostSession {
  readonly #options: HostSessionOptions;
  readonly #link: HostLink;
  readonly #keeper: VmclKeeper;
  readonly #sections;
  #connection: Connection;
  #entry: HostEntry;

  constructor(options: HostSessionOptions) {
    const { entry, link, consoleVersion, clock, logger } = options;
    this.#options = options;
    this.#entry = entry;
    this.#sections = createSectionStore(entry.address);
    this.#connection = { state: 'disconnected', since: clock.now() };
    this.#link = link;
    this.#keeper = new VmclKeeper({
      ...{ link, consoleVersion, clock, logger, isReadOnly: entry.readOnly === true },
      // Neither kind of host can be updated from here.
      programChecks: entry.readOnly === true || entry.embedded === true ? undefined : options.programChecks,
      onSection: ({ section, data }) => this.#section(section, data),
      onFound: (found, pushed) => this.#found(found, pushed),
      onBroken: (error, next) =>
        this.#show(next === null ? { state: 'failed', error } : { state: 'reconnecting', error, ...next }),
    });
    link.onState((state) => this.#onLink(state));
  }

  view(): HostView {
    return {
      entry: this.#entry,
      connection: this.#connection,
      lastHeardAt: this.#keeper.lastHeardAt,
      sections: this.#sections.all(),
    };
  }

  connect(): void {
    if (this.#link.state.state === 'connected') {
      const { error } = this.#connection;
      if (error?.kind !== 'not-permitted' && error?.kind !== 'auth-failed') return this.refresh();
      // Root access is only checked at login, so a new login is needed.
      this.#link.disconnect();
    }
    // The state shows the error.
    this.#link.connect().catch(() => undefined);
  }

  disconnect(): void {
    this.#keeper.stop();
    this.#link.disconnect();
  }

  refresh(): void {
    const { state, privilege } = this.#link.state;
    if (state !== 'connected') return;
    if (privilege !== 'none' || this.#entry.readOnly === true) return this.#keeper.start();
    this.#keeper.stop();
    this.#show({ state: 'failed', error: noRootRights(this.#options.entry) });
  }

  setEntry(entry: HostEntry): void {
    this.#entry = entry;
  }

  setProof(proof: Connection['proof']): void {
    if (this.#connection.state !== 'online' || proof === undefined) return;
    this.#show({ ...this.#connection, proof });
  }

  remote(): RemoteHost {
    const remote = this.remoteIfConnected();
    if (remote === null) throw this.#notReachable();
    return remote;
  }

  remoteIfConnected(): RemoteHost | null {
    return this.#link.state.state === 'connected' ? this.#link : null;
  }

  vmcl(): VmclClient {
    const { client } = this.#keeper;
    if (client === null || this.#connection.state !== 'online') throw this.#notReachable();
    return client;
  }

  #notReachable(): MinimeError {
    const { address } = this.#options.entry;
    const { error, state } = this.#connection;
    return new MinimeError({
      kind: 'unreachable',
      host: address,
      message:
        state === 'bare'
          ? `The host program is not installed on ${address}.`
          : `${address} is not connected.`,
      ...(error === undefined ? {} : { cause: error.message }),
      remedy: state === 'bare' ? 'Deploy it first.' : 'Connect to it, then try again.',
    });
  }

  #onLink(link: HostState): void {
    const { state, since: _, ...rest } = link;
    if (state === 'connected') return this.refresh();
    this.#keeper.stop();
    this.#show({ ...rest, state });
  }

  /** The session becomes bare, version-mismatch or online. */
  #found(found: FoundVmcl, pushed: ReadonlySet<SectionName>): void {
    const compared = found.kind === 'absent' || found.program === undefined ? {} : { program: found.program };
    switch (found.kind) {
      case 'absent':
        this.#sections.clear();
        this.#show({ state: 'bare' });
        return;
      case 'unusable': {
        const { error, version } = found;
        this.#show({
          ...{ state: 'version-mismatch', error, ...compared },
          ...(version === null ? {} : { vmclVersion: version }),
        });
        return;
      }
      case 'serving': {
        const { status, version } = found.vmcl;
        for (const name of sectionNames) {
          if (pushed.has(name)) continue;
          if (name in status.sections) this.#section(name, status.sections[name]);
          const error = status.errors.find(({ subject }) => subject === name);
          if (error !== undefined) this.#sections.missing(name, error);
        }
        const clockAheadMs = status.at - this.#options.clock.now();
        const isOff = Math.abs(clockAheadMs) > CLOCKS_AGREE_MS;
        this.#show({
          state: 'online',
          vmclVersion: version,
          ...compared,
          ...(isOff ? { clockAheadMs } : {}),
        });
      }
    }
  }

  #section(name: SectionName, data: unknown): void {
    const problemsBefore = this.#sections.problems().length;
    const accepted = this.#sections.accept(name, data);
    if (accepted !== null) this.#options.events.onSection(name, this.#options.clock.now(), accepted);
    if (this.#sections.problems().length !== problemsBefore && this.#connection.state === 'online') {
      this.#show(this.#connection);
    }
  }

  #show(shown: Omit<Connection, 'since'> & { since?: number }): void {
    const { since: _, problems: __, ...next } = shown;
    const { clock, events } = this.#options;
    const problems = [...(this.#link.state.problems ?? []), ...this.#sections.problems()];
    const { privilege, hostKey } = this.#link.state;
    const since = next.state === this.#connection.state ? this.#connection.since : clock.now();
    this.#connection = {
      ...next,
      since,
      ...(privilege === undefined ? {} : { privilege }),
      ...(hostKey === undefined ? {} : { hostKey }),
      ...(problems.length === 0 ? {} : { problems }),
    };
    events.onConnection(this.#connection, this.#keeper.lastHeardAt);
  }
}

function noRootRights(entry: HostEntry) {
  return {
    kind: 'not-permitted' as const,
    host: entry.address,
    message: `The user that Minime logs in with has no root access on ${entry.address}.`,
    remedy: 'Give this user sudo rights, or connect as another user.',
  };
}
