import type { KvmMove, MovePhase } from '../../../contract/host-api/kvmMove.ts';
import type { KeeperView } from '../../../contract/host-api/vmwareSection.ts';
import type { Host } from '../../host.ts';
import { advance, Lane } from './advance.ts';
import { copy, type Step } from './copying.ts';
import { awaitArrival, leaveKvm, returnToVmware } from './returning.ts';
import { switchOver } from './switching.ts';

/** The keeper's part of the moves to KVM. */
export class Departures {
  readonly #host: Host;
  readonly #lanes: Record<'copying' | 'switching' | 'starting' | 'stopping' | 'returning', Lane>;
  readonly #progress = new Map<string, KeeperView['progress'][string]>();

  constructor(host: Host, wake: () => void) {
    this.#host = host;
    const lane = (): Lane => new Lane(host, wake);
    this.#lanes = {
      copying: lane(),
      switching: lane(),
      starting: lane(),
      stopping: lane(),
      returning: lane(),
    };
  }

  look(moves: readonly KvmMove[]): void {
    // One that is stuck must not keep the others down.
    const inPhase = (wanted: MovePhase): KvmMove[] =>
      moves
        .filter(({ phase }) => phase === wanted)
        .sort((one, other) => Number(one.stuck !== undefined) - Number(other.stuck !== undefined));
    const { copying, switching, starting, stopping, returning } = this.#lanes;
    copying.look(inPhase('copying'), this.#shown(copy));
    starting.look(inPhase('starting'), this.#shown(awaitArrival));
    stopping.look(inPhase('stopping'), this.#shown(leaveKvm));
    returning.look(inPhase('returning'), this.#shown(returnToVmware));
    // The next VM goes down only when the one before it runs again.
    const isWaiting = moves.some(({ phase }) => phase === 'starting');
    const due = moves.filter(({ phase, was }) => phase === 'switching' && (!isWaiting || was !== undefined));
    switching.look(
      due,
      this.#shown((step) => switchUnlessOneFailed(step, moves)),
    );
  }

  progress(): KeeperView['progress'] {
    return Object.fromEntries(this.#progress);
  }

  async stop(): Promise<void> {
    await Promise.all(Object.values(this.#lanes).map((lane) => lane.stop()));
  }

  #shown(work: (step: Step) => Promise<void>): (move: KvmMove, signal: AbortSignal) => Promise<void> {
    return (move, signal) => {
      const show = (step: string, share?: number): void =>
        void this.#progress.set(move.uuid, { step, share });
      return work({ host: this.#host, move, signal, show }).finally(() => this.#progress.delete(move.uuid));
    };
  }
}

/** VMs that are switched together may need each other. So after a failure, the rest waits for the admin again. */
async function switchUnlessOneFailed(step: Step, moves: readonly KvmMove[]): Promise<void> {
  const { host, move } = step;
  const failed = moves.find(
    ({ error, was, since, phase }) =>
      error !== undefined && since >= move.since && (was !== undefined || phase === 'failed'),
  );
  if (failed === undefined || move.was !== undefined) return await switchOver(step);
  const error = {
    kind: 'cancelled' as const,
    message: `It was not switched, because the move of ${failed.name} has failed.`,
  };
  await advance(host, move, { phase: 'ready', error });
}
