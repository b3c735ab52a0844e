import { toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { type ReplicaPermit } from '../../../contract/vm/replicas.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { dropRestarts } from '../../cluster/vmware-access/restarts.ts';
import { handOnAutostart } from '../../copies/gate.ts';
import { locateCopies } from '../../copies/locate.ts';
import type { Host } from '../../host.ts';
import { sync } from '../../protection/sync/sync.ts';
import { standingOf, vmwareCopyId } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { advance, Lane, Lanes, tell } from './advance.ts';
import { currentCopyHere, leaveHere, power } from './kvmCopy.ts';
import { repositoryOf } from './preconditions.ts';
import { isKvmCopy, successorOf } from './record.ts';
import { rehearseArrival } from './rehearsal.ts';
import { afterFailedArrival } from './returning.ts';

/** A Linux host's part of the moves to KVM: it starts the VMs that come to it, and gives up those that go back. */
export class Arrivals {
  readonly #host: Host;
  readonly #self: string;
  readonly #starting: Lane;
  readonly #rehearsing: Lane;
  readonly #leaving: Lanes;

  constructor(host: Host, self: string, wake: () => void) {
    this.#host = host;
    this.#self = self;
    this.#starting = new Lane(host, wake);
    this.#rehearsing = new Lane(host, wake);
    this.#leaving = new Lanes(host, wake);
  }

  reconcile(moves: readonly KvmMove[]): void {
    const asked = moves.filter(
      ({ phase, to, rehearse }) => phase === 'switching' && to === this.#self && rehearse !== undefined,
    );
    this.#rehearsing.reconcile(asked, (move, signal) => rehearseArrival(this.#host, move, signal));
    const coming = moves.filter(({ phase, to }) => phase === 'starting' && to === this.#self);
    coming.sort((one, other) => Number(one.stuck !== undefined) - Number(other.stuck !== undefined));
    this.#starting.reconcile(coming, (move, signal) => this.#start(move, signal));
    // They may have migrated to any host.
    const going = moves.filter(
      ({ phase, back }) => phase === 'stopping' || (phase === 'returning' && back !== undefined),
    );
    this.#leaving.reconcile(going, async (move, signal) => {
      await leaveHere(this.#host, move, signal);
      await this.#host.clock.sleep(1000, signal);
    });
  }

  async stop(): Promise<void> {
    await Promise.all([this.#rehearsing.stop(), this.#starting.stop(), this.#leaving.stop()]);
  }

  async #start(move: KvmMove, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const isRunning = move.was?.running === true;
    const entry = await readEntry(host, move);
    // The keeper ends such a move.
    if (successorOf(move, entry, []) !== undefined) return await host.clock.sleep(2000, signal);
    if (move.claimed === true && (await currentCopyHere(host, move)) !== undefined) {
      // An earlier agent has defined it, and it may have run since. So there is no way back without the admin's word.
      const problem = isRunning ? await power(host, move, 'start', signal) : undefined;
      // As just after a boot.
      if (problem?.kind === 'busy') throw problem;
      if (problem !== undefined)
        tell(host, `${move.name} is on ${this.#self}, but may be down.`, problem.info);
      return await this.#arrived(move, { error: problem?.info });
    }
    if (move.claimed === true && (await this.#isElsewhere(move))) return await this.#arrived(move, {});
    await advance(host, move, {
      claimed: true,
      recordsCopy: move.claimed === true ? move.recordsCopy : true,
    });
    if (move.replica !== undefined) return await this.#fromReplica(move, move.replica, signal);
    try {
      const to = { kind: 'in-place', folder: move.folder, start: isRunning ? 'at-once' : 'no' } as const;
      const params = {
        folder: await repositoryOf({ host, move }),
        vm: move.uuid,
        point: move.point ?? '',
        to,
        // The worker of an earlier agent may still complete it. A second restore would roll the VM back.
        generation: entry?.current?.id ?? '',
      };
      await host.backupWork.do('restore', params, { signal });
    } catch (error) {
      signal.throwIfAborted();
      const vm = await currentCopyHere(host, move);
      // That worker may be about to start it. The next round goes on from there.
      if (move.claimed === true && vm !== undefined && ['busy', 'conflict'].includes(toErrorInfo(error).kind))
        return;
      const hasRun =
        vm === undefined ? await this.#isElsewhere(move) : !isOff(vm.state) || vm.off === 'by-will';
      if (!hasRun) return await this.#failed(move, error, vm !== undefined);
    }
    await this.#arrived(move, {});
  }

  /** Once the replica is the VM there is no other to try, so it stays here even if it does not start. The next round starts it. */
  async #fromReplica(move: KvmMove, permit: ReplicaPermit, signal: AbortSignal): Promise<void> {
    try {
      await this.#host.backupWork.do(
        'take-vmware-replica',
        { ...permit, vm: move.uuid, vmx: move.vmx, on: this.#self },
        { signal },
      );
    } catch (error) {
      signal.throwIfAborted();
      if ((await currentCopyHere(this.#host, move)) === undefined)
        await advance(this.#host, move, {
          phase: 'failed',
          claimed: undefined,
          stuck: undefined,
          error: toErrorInfo(error),
        });
    }
  }

  /** An earlier agent may have started it, and a failover taken it to another host. */
  async #isElsewhere(move: KvmMove): Promise<boolean> {
    const [entry, { copies }] = await Promise.all([
      readEntry(this.#host, move),
      locateCopies(this.#host, move.uuid),
    ]);
    return copies.some((copy) => isKvmCopy(copy) && standingOf(entry, copy.id) === 'current');
  }

  async #failed(move: KvmMove, failure: unknown, isDefined: boolean): Promise<void> {
    const host = this.#host;
    const error = toErrorInfo(failure);
    // If no host has ever had it, a silent one does not hold up its return.
    const isUntouched =
      !isDefined &&
      move.claimed !== true &&
      standingOf(await readEntry(host, move), vmwareCopyId(move.vmx)) === 'current';
    const change: Partial<KvmMove> = isUntouched
      ? { phase: afterFailedArrival(move), claimed: undefined }
      : { phase: 'stopping' };
    await advance(host, move, { ...change, error, stuck: undefined });
    if (move.failover !== true)
      tell(host, `${move.name} does not start on ${this.#self}. It goes back to ${move.from}.`, error);
  }

  async #arrived(move: KvmMove, change: Partial<KvmMove>): Promise<void> {
    const host = this.#host;
    const downtimeS =
      move.was?.running === true && move.offAt !== undefined
        ? Math.round((host.clock.now() - move.offAt) / 100) / 10
        : undefined;
    if (move.was?.autostart === true && (await currentCopyHere(host, move)) !== undefined)
      await handOnAutostart(host, move).catch((error: unknown) => {
        const info = toErrorInfo(error);
        // Any other failure may pass, so this step is repeated.
        if (info.kind !== 'invalid-input') throw error;
        tell(host, `${move.name} has lost its autostart.`, info);
      });
    await dropRestarts(host, [move.uuid]);
    await advance(host, move, { ...change, phase: 'moved', downtimeS, stuck: undefined });
    if (move.was?.autostart === true)
      void sync(host).catch((error: unknown) => host.log.warn({ error }, 'cannot sync; retrying later'));
    await noteEvent(host, {
      kind: 'vmware',
      severity: 'info',
      text: `${move.name} has moved from ${move.from} to ${this.#self}.`,
    });
    // Copies its disks out of the repository.
    await host.agent.lookAtBackups();
  }
}
