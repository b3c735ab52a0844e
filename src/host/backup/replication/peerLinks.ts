import { toErrorInfo } from '../../../contract/errors.ts';
import { withTimeout } from '../../../util/time.ts';
import { hourMs } from '../../../util/units.ts';
import { type Clock } from '../../ports/clock.ts';
import { placedAt } from '../../replicas/placedError.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';

/**
 * Each call has a time limit, because a receiver on dead storage never answers. Only a commit, which applies
 * the log, may take longer than usual.
 */
const answerMs = { usual: 150_000, commit: hourMs };

/** An error of one of these kinds closes the connection. Any other error concerns only its call. */
const connectionErrors = ['unreachable', 'timeout', 'auth-failed', 'host-key-changed'];

/** Keeps one connection to the receiver on each peer, and opens a new one after a failure. */
export class PeerLinks {
  readonly #clock: Clock;
  readonly #reach: (name: string) => Promise<ReplicaPeer>;
  /** The connections that are open or being opened, by the peer's name. */
  readonly #connections = new Map<string, Promise<ReplicaPeer>>();

  constructor(clock: Clock, reach: (name: string) => Promise<ReplicaPeer>) {
    this.#clock = clock;
    this.#reach = reach;
  }

  /**
   * Returns a link that is bound to the present connection, so a pass stays on the connection on which it
   * began. `signal` ends the wait for an answer.
   */
  to(name: string, signal?: AbortSignal): ReplicaPeer {
    const clock = this.#clock;
    const opening = this.#connections.get(name) ?? this.#reach(name);
    this.#connections.set(name, opening);
    const close = (): void => {
      if (this.#connections.get(name) === opening) this.#connections.delete(name);
      // A connection that failed to open needs no closing, and `ask` reports its error.
      opening.then(
        (peer) => peer.close(),
        () => undefined,
      );
    };
    opening.catch(close);
    return {
      close,
      ask: (call, params) => {
        const asking = withTimeout(
          opening.then((peer) =>
            // A receiver of release 0.4.1 does not name itself in its errors.
            peer.ask(call, params).catch((error: unknown) => {
              throw placedAt(name, error);
            }),
          ),
          call === 'commit' ? answerMs.commit : answerMs.usual,
          { clock, message: `${name} does not answer. Its storage may hang.` },
        );
        asking.catch((error: unknown) => {
          if (connectionErrors.includes(toErrorInfo(error).kind)) close();
        });
        return unlessAborted(asking, signal);
      },
    };
  }

  close(): void {
    for (const name of this.#connections.keys()) this.to(name).close();
  }
}

/** Settles like `answer`, but rejects as soon as `signal` is aborted. The call itself is not cancelled. */
function unlessAborted<T>(answer: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal?.reason as Error);
    if (signal?.aborted === true) giveUp();
    signal?.addEventListener('abort', giveUp);
    void answer.then(resolve, reject).finally(() => signal?.removeEventListener('abort', giveUp));
  });
}
