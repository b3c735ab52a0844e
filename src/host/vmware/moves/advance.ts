import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { pause } from '../../../util/time.ts';
import type { Host } from '../../host.ts';
import { notifyInBackground } from '../../notify/send.ts';
import { kvmMoves } from '../hosts/settings.ts';

/** One phase of one move. */
const isSamePhase = (one: KvmMove, other: KvmMove): boolean =>
  one.uuid === other.uuid && one.phase === other.phase && one.since === other.since;

/** Records a step. Rejects with `cancelled` if an admin or another host has ended that phase, or `holds` no longer does. */
export async function advance(
  host: Host,
  move: KvmMove,
  change: Partial<KvmMove>,
  holds: (now: KvmMove) => boolean = () => true,
): Promise<void> {
  const since = change.phase === undefined ? {} : { since: host.clock.now() };
  await kvmMoves.change(host.engine, ({ moves }) => {
    if (!moves.some((each) => isSamePhase(each, move) && holds(each)))
      throw new MinimeError({ kind: 'cancelled', message: 'The move was changed.' });
    return {
      moves: moves.map((each) => (each.uuid === move.uuid ? { ...each, ...change, ...since } : each)),
    };
  });
}

export function tell(host: Host, title: string, { message, cause, remedy }: ErrorInfo): void {
  notifyInBackground(host, {
    kind: 'vmware',
    title,
    lines: [message, cause, remedy].filter((line) => line !== undefined),
  });
}

const retryMs = 10_000;

/**
 * Runs the work of one phase at a time, and ends it when the move leaves that phase. Work that rejects is repeated, so each
 * must be able to continue from any point.
 */
export class Lane {
  readonly #host: Host;
  readonly #wake: () => void;
  #current: { move: KvmMove; stop: AbortController; ended: Promise<void> } | undefined;

  constructor(host: Host, wake: () => void) {
    this.#host = host;
    this.#wake = wake;
  }

  /** `due`: the moves that this lane has to work on, the next one first. */
  look(due: readonly KvmMove[], work: (move: KvmMove, signal: AbortSignal) => Promise<void>): void {
    const [current, move] = [this.#current, due[0]];
    if (current !== undefined && !due.some((each) => isSamePhase(each, current.move))) current.stop.abort();
    if (current !== undefined || move === undefined) return;
    const stop = new AbortController();
    const ended = work(move, stop.signal)
      .catch((error: unknown) => this.#failed(move, toErrorInfo(error), stop.signal))
      .finally(() => {
        this.#current = undefined;
        this.#wake();
      });
    this.#current = { move, stop, ended };
  }

  /** A call to a VMware host may hang for longer than Pacemaker waits. The work changes nothing more after it. */
  async stop(): Promise<void> {
    this.#current?.stop.abort();
    if (this.#current !== undefined) await pause(this.#host.clock, 30_000, { woken: this.#current.ended });
  }

  async #failed(move: KvmMove, error: ErrorInfo, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    if (error.kind !== 'cancelled') {
      this.#host.log.warn({ error, vm: move.name }, 'cannot continue a move to KVM; retrying');
      const noted = await advance(this.#host, move, { stuck: error }).then(
        () => true,
        () => false,
      );
      if (noted && move.stuck === undefined)
        tell(this.#host, `The move of ${move.name} does not get on. It may be down.`, error);
    }
    await pause(this.#host.clock, error.kind === 'cancelled' ? 500 : retryMs, { signal });
  }
}
