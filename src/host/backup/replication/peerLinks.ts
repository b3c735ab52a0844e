import { toErrorInfo } from '../../../contract/errors.ts';
import { withTimeout } from '../../../util/time.ts';
import { hourMs } from '../../../util/units.ts';
import { type Clock } from '../../ports/clock.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';

/**
 * Each call has a time limit, because a receiver on dead storage never answers. Only a commit, which applies
 * the log, may take longer than usual.
 */
const answerMs = { usual: 150_000, commit: hourMs };

/** Keeps one connection to each peer, and opens a new one after a failure. */
export class PeerLinks {
  readonly #clock: Clock;
  readonly #reach: (name: string) => Promise<ReplicaPeer>;
  readonly #open = new Map<string, Promise<ReplicaPeer>>();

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
    const opening = this.#open.get(name) ?? this.#reach(name);
    this.#open.set(name, opening);
    const close = (): void => {
      if (this.#open.get(name) === opening) this.#open.delete(name);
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
          opening.then((peer) => peer.ask(call, params)),
          call === 'commit' ? answerMs.commit : answerMs.usual,
          { clock, message: `${name} does not answer. Its storage may hang.` },
        );
        asking.catch((error: unknown) => {
          if (['unreachable', 'timeout', 'auth-failed', 'host-key-changed'].includes(toErrorInfo(error).kind))
            close();
        });
        return new Promise((resolve, reject) => {
          const giveUp = (): void => reject(signal?.reason as Error);
          if (signal?.aborted === true) giveUp();
          signal?.addEventListener('abort', giveUp);
          void asking.then(resolve, reject).finally(() => signal?.removeEventListener('abort', giveUp));
        });
      },
    };
  }

  close(): void {
    for (const name of this.#open.keys()) this.to(name).close();
  }
}
