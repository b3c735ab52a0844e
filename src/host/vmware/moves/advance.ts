import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { pause } from '../../../util/time.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import type { Host } from '../../host.ts';

/** One phase of one move. */
const isSamePhase = (one: KvmMove, other: KvmMove): boolean =>
  one.uuid === other.uuid &&
  one.phase === other.phase &&
  one.since === other.since &&
  one.back?.step === other.back?.step;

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

/** Takes it off the list, unless it has left that phase. */
export async function dropMove(host: Host, move: KvmMove): Promise<void> {
  await kvmMoves.change(host.engine, ({ moves }) => ({
    moves: moves.filter((each) => !isSamePhase(each, move)),
  }));
}

export const isTransient = ({ kind }: ErrorInfo): boolean =>
  ['unreachable', 'timeout', 'busy'].includes(kind);

export function tell(host: Host, title: string, { message, cause, remedy }: ErrorInfo): void {
  notifyInBackground(host, {
    kind: 'vmware',
    title,
    lines: [message, cause, remedy].filter((line) => line !== undefined),
  });
}

const retryMs = 10_000;

export type Work = (move: KvmMove, signal: AbortSignal) => Promise<void>;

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

  /** UUID of the VM whose work has not ended yet. */
  get busyWith(): string | undefined {
    return this.#current?.move.uuid;
  }

  /** `due`: the moves that this lane has to work on, the next one first. */
  reconcile(due: readonly KvmMove[], work: Work): void {
    const current = this.#current;
    const [move] = due;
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
        tell(this.#host, `The move of ${move.name} is stuck. It may be down.`, error);
    }
    await pause(this.#host.clock, error.kind === 'cancelled' ? 500 : retryMs, { signal });
  }
}

/** A lane for each move, so that one that is stuck keeps no other VM down. */
export class Lanes {
  readonly #lanes = new Map<string, Lane>();
  readonly #newLane: () => Lane;

  constructor(host: Host, wake: () => void) {
    this.#newLane = () => new Lane(host, wake);
  }

  reconcile(due: readonly KvmMove[], work: Work): void {
    for (const { uuid } of due) if (!this.#lanes.has(uuid)) this.#lanes.set(uuid, this.#newLane());
    for (const [uuid, lane] of this.#lanes) {
      lane.reconcile(
        due.filter((move) => move.uuid === uuid),
        work,
      );
      if (lane.busyWith === undefined) this.#lanes.delete(uuid);
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#lanes.values()].map((lane) => lane.stop()));
  }
}
