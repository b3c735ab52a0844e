import { isInTransit, type KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { KeeperView } from '../../../contract/host-api/vmwareSection.ts';
import type { Host } from '../../host.ts';
import type { CopyRecord } from '../../store/register/entry.ts';
import type { HostWatch } from '../hostWatch.ts';
import { advance, dropMove, Lane, Lanes, type Work } from './advance.ts';
import { compareOldFiles } from './comparing.ts';
import { copy, type Step } from './copying.ts';
import { goBack } from './goingBack.ts';
import { isKvmCopy } from './record.ts';
import { awaitArrival, leaveKvm, registerAgain, returnToVmware } from './returning.ts';
import { switchOver } from './switching.ts';

/** The keeper's part of the moves to KVM. */
export class Departures {
  readonly #host: Host;
  readonly #lanes: Record<'copying' | 'switching' | 'comparing', Lane> & { rest: Lanes };
  readonly #progress = new Map<string, KeeperView['progress'][string]>();

  constructor(host: Host, wake: () => void) {
    this.#host = host;
    const lane = (): Lane => new Lane(host, wake);
    this.#lanes = { copying: lane(), switching: lane(), comparing: lane(), rest: new Lanes(host, wake) };
  }

  /** `isToStart`: by a pending restart or a failover, which register the VM themselves. */
  reconcile(
    moves: readonly KvmMove[],
    watches: readonly HostWatch[],
    record: CopyRecord,
    isToStart: (move: KvmMove) => boolean,
  ): void {
    const { copying, switching, comparing, rest } = this.#lanes;
    const watchOf = ({ from }: KvmMove): HostWatch | undefined =>
      watches.find(({ reached }) => reached.known.name === from);
    const shown =
      (work: (step: Step) => Promise<void>): Work =>
      (move, signal) => {
        const show = (step: string, share?: number): void =>
          void this.#progress.set(move.uuid, { step, share });
        return work({ host: this.#host, move, watch: watchOf(move), signal, show }).finally(() =>
          this.#progress.delete(move.uuid),
        );
      };
    copying.reconcile(
      moves.filter(({ phase }) => phase === 'copying'),
      shown(copy),
    );
    // The next VM goes down only when the one before it runs again.
    const isWaiting = moves.some(({ phase }) => phase === 'starting');
    switching.reconcile(
      moves.filter(({ phase, was }) => phase === 'switching' && (!isWaiting || was !== undefined)),
      shown((step) => switchUnlessOneFailed(step, moves)),
    );
    comparing.reconcile(
      moves.filter(
        (move) =>
          move.phase === 'moved' &&
          move.comparison?.outcome === 'pending' &&
          watchOf(move)?.live !== undefined,
      ),
      shown(compareOldFiles),
    );
    // A switch that was cancelled may still be unregistering the VM.
    const others = moves.filter(({ uuid, phase }) => phase !== 'switching' && uuid !== switching.busyWith);
    rest.reconcile(
      others.filter(
        (move) =>
          isInTransit(move) ||
          isBackOnVmware(move, record) ||
          (move.toRegister && !isToStart(move) && watchOf(move)?.live !== undefined),
      ),
      shown(continueMove),
    );
  }

  progress(): KeeperView['progress'] {
    return Object.fromEntries(this.#progress);
  }

  async stop(): Promise<void> {
    await Promise.all(Object.values(this.#lanes).map((lane) => lane.stop()));
  }
}

/** By a restore, or because an admin has made the old files the VM. Its move would keep it from being started and protected. */
function isBackOnVmware({ uuid, phase, since }: KvmMove, record: CopyRecord): boolean {
  const current = record.get(uuid)?.current;
  return phase === 'moved' && current !== undefined && !isKvmCopy(current.copy) && current.at > since;
}

function continueMove(step: Step): Promise<void> {
  const { phase, back, error } = step.move;
  if (phase === 'moved') return dropMove(step.host, step.move);
  if (phase === 'failed') return registerAgain(step);
  if (phase === 'starting') return awaitArrival(step);
  if (back !== undefined || (phase === 'stopping' && error === undefined)) return goBack(step);
  return phase === 'stopping' ? leaveKvm(step) : returnToVmware(step);
}

/** VMs that are switched together may need each other. So after a failure, the rest waits for the admin again. */
async function switchUnlessOneFailed(step: Step, moves: readonly KvmMove[]): Promise<void> {
  const { host, move } = step;
  const failed = moves.find(
    ({ error, since, back }) =>
      error !== undefined && error.kind !== 'cancelled' && back === undefined && since >= move.since,
  );
  if (failed === undefined || move.was !== undefined) return await switchOver(step);
  const error = {
    kind: 'cancelled' as const,
    message: `It was not switched, because the move of ${failed.name} has failed.`,
  };
  await advance(host, move, { phase: 'ready', error });
}
