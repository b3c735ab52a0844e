import { MinimeError } from '../../../../contract/errors.ts';
import type {
  DispatchCallName,
  DispatchCallParams,
  DispatchCallResult,
} from '../../../../contract/host-api/dispatchProtocol.ts';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { withTimeout } from '../../../../util/time.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { PeerCallOptions, Peers } from '../../../ports/peers.ts';
import { noAnswer, PeerConnection } from './peerConnection.ts';
import { type OpenTransport, routesToPeer, sshToPeer } from './ssh.ts';

/** If an address has not answered by then, we also try the next one, and use the first that answers. */
const nextAddressAfterMs = 500;
/** If sshd answers but vmcl does not, we give up after this time, and try again at the next call. */
const openingMs = 30_000;

export interface SshPeersOptions {
  config: () => Promise<HostConfig | undefined>;
  clock: Clock;
  open: OpenTransport;
  /** Answers calls from this host to itself. */
  local: Peers['call'];
}

/** Calls the other hosts over SSH. All calls to a host share one connection, which closes when idle. */
export class SshPeers implements Peers {
  readonly #options: SshPeersOptions;
  readonly #connections = new Map<string, Promise<PeerConnection>>();

  constructor(options: SshPeersOptions) {
    this.#options = options;
  }

  async call<K extends DispatchCallName>(
    host: string,
    name: K,
    params: DispatchCallParams<K>,
    options: PeerCallOptions,
  ): Promise<DispatchCallResult<K>> {
    const config = await this.#options.config();
    if (config?.nodeName === host) return await this.#options.local(host, name, params, options);
    const { signal, timeoutMs } = options;
    const end = new AbortController();
    const cancelled = new Promise<never>((_resolve, reject) => {
      signal?.addEventListener('abort', () => reject(cancelledCall(host, name)), {
        once: true,
        signal: end.signal,
      });
    });
    if (signal?.aborted === true) throw cancelledCall(host, name);
    const work = this.#connectionTo(host, config).then((connection) =>
      connection.request(name, params, end.signal),
    );
    try {
      const message = `${host} has not answered ${name} within ${timeoutMs / 1000} s.`;
      return await withTimeout(Promise.race([work, cancelled]), timeoutMs, {
        clock: this.#options.clock,
        message,
      });
    } finally {
      end.abort();
      work.catch(() => undefined);
      cancelled.catch(() => undefined);
    }
  }

  async warmUp(): Promise<void> {
    const config = await this.#options.config();
    const others = Object.keys(config?.dispatch?.hosts ?? {}).filter((host) => host !== config?.nodeName);
    await Promise.allSettled(others.map((host) => this.#connectionTo(host, config)));
  }

  /** Closes all connections, which rejects pending calls. */
  async close(): Promise<void> {
    for (const connection of this.#connections.values())
      await connection.then(
        (open) => open.close(),
        () => undefined,
      );
  }

  #connectionTo(host: string, config: HostConfig | undefined): Promise<PeerConnection> {
    const known = this.#connections.get(host);
    if (known !== undefined) return known;
    const opening = this.#open(host, config);
    const forget = (): void => {
      if (this.#connections.get(host) === opening) this.#connections.delete(host);
    };
    this.#connections.set(host, opening);
    opening.then((connection) => connection.broken.then(forget), forget);
    return opening;
  }

  async #open(host: string, config: HostConfig | undefined): Promise<PeerConnection> {
    const { open, clock } = this.#options;
    const ways = routesToPeer(config, host);
    if (ways.length === 0) {
      throw noAnswer(
        host,
        'This host does not know how to ask it: the cluster was deployed by an older Minime.',
      );
    }
    return await firstToAnswer(
      ways.map((way) => async () => {
        const transport = open(sshToPeer(way));
        try {
          return await withTimeout(PeerConnection.open(host, transport), openingMs, { clock });
        } catch (error) {
          transport.stop();
          throw error;
        }
      }),
      clock,
    );
  }
}

/** Starts each attempt when the one before it has failed or is slow. Keeps one result if several succeed. */
export async function firstToAnswer<T extends { close(): void }>(
  attempts: readonly (() => Promise<T>)[],
  clock: Clock,
): Promise<T> {
  let winner: T | undefined;
  const running: Promise<T>[] = [];
  const end = new AbortController();
  for (const [index, attempt] of attempts.entries()) {
    const failed = running.at(-1)?.catch(() => undefined);
    const late = clock.sleep(index * nextAddressAfterMs, end.signal).catch(() => undefined);
    const turn = failed === undefined ? Promise.resolve() : Promise.race([failed, late]);
    const result = turn.then(async () => {
      if (winner !== undefined) return winner;
      const opened = await attempt();
      if (winner !== undefined) opened.close();
      winner ??= opened;
      return winner;
    });
    running.push(result);
  }
  try {
    await Promise.any(running);
  } catch (error) {
    throw (error as AggregateError).errors.find((each) => each instanceof MinimeError) ?? error;
  } finally {
    end.abort();
  }
  if (winner === undefined) throw new Error('unreachable: one attempt has succeeded');
  return winner;
}

const cancelledCall = (host: string, name: string): MinimeError =>
  new MinimeError({ kind: 'cancelled', host, message: `Asking ${host} for ${name} was cancelled.` });
