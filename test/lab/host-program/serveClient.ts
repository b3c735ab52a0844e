import {
  createMessageConnection,
  type MessageConnection,
  StreamMessageReader,
  StreamMessageWriter,
} from 'vscode-jsonrpc/node';
import type { HostConnection } from '../../../electron/console/ssh/hostConnection.ts';
import type { RemoteStream } from '../../../electron/console/ssh/remoteHost.ts';
import {
  type HostCallName,
  type HostCallParams,
  type HostCallResult,
  hostCalls,
  hostEvents,
  SERVE_PREAMBLE,
} from '../../../src/contract/host-api/hostProtocol.ts';
import { type SectionName, type Sections, sectionSchemas } from '../../../src/contract/host-api/hostState.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { noteProgress, stateOf, waitUntil } from '../../support/progress.ts';

export type Seen = { [K in SectionName]?: Sections[K] };

/**
 * A minimal console that only speaks the protocol: `vmcl serve` on a host, over the console's own SSH
 * connection.
 */
export class ServeClient {
  /** The latest version of each section, pushed or requested. */
  readonly seen: Seen = {};
  readonly #remote: RemoteStream;
  readonly #connection: MessageConnection;
  readonly #waiting = new Set<() => void>();

  private constructor(remote: RemoteStream) {
    this.#remote = remote;
    this.#connection = createMessageConnection(
      new StreamMessageReader(remote.stream),
      new StreamMessageWriter(remote.stream),
    );
    this.#connection.onNotification('section', (params: unknown) => {
      const { section, data } = hostEvents.section.parse(params);
      Object.assign(this.seen, { [section]: sectionSchemas[section].parse(data) });
      for (const wake of this.#waiting) wake();
    });
    this.#connection.listen();
  }

  static async open(host: HostConnection): Promise<ServeClient> {
    return new ServeClient(await host.openStream([hostPaths.command, 'serve'], SERVE_PREAMBLE));
  }

  async call<K extends HostCallName>(name: K, params: HostCallParams<K>): Promise<HostCallResult<K>> {
    noteProgress(`called ${name} on a host`);
    const answer: unknown = await this.#connection.sendRequest(name, params);
    return hostCalls[name].result.parse(answer) as HostCallResult<K>;
  }

  /** Subscribes to the host's state. `seen` is complete when it resolves. */
  async subscribe(): Promise<void> {
    const { sections } = await this.call('subscribe', {});
    // Sections pushed in the meantime are newer.
    Object.assign(this.seen, { ...sections, ...this.seen });
  }

  /** Waits until `fits` accepts the reported state, and resolves with the milliseconds that took. */
  async until(what: string, fits: (seen: Seen) => boolean, timerS = 0): Promise<number> {
    const started = performance.now();
    const options = { timerS, state: () => stateOf(this.seen), pause: () => this.#news() };
    await waitUntil(what, () => fits(this.seen), options);
    return Math.round(performance.now() - started);
  }

  close(): void {
    this.#connection.dispose();
    this.#remote.close();
  }

  #news(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, 1000);
      this.#waiting.add(wake);
    });
  }
}
