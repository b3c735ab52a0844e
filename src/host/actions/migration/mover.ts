import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { dropRequest, readRequests } from '../../cluster/run-files/moveRequests.ts';
import { type Moves, movesDisplay, readMoves } from '../../cluster/run-files/moves.ts';
import type { StatusFile } from '../../cluster/run-files/statusFile.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { type MigrationOptions, NotConverging } from '../../ports/hypervisor.ts';
import { usesReplica } from '../../protection/portability/findings.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { restoreSnapshots } from '../../protection/sync/snapshots.ts';
import { decideMoves, type Stay } from './decide.ts';
import { finishOld } from './finishOld.ts';
import { handOver, type MovedFrom, noteLeaving, noteStayed } from './handover.ts';
import { homeElsewhere } from './homeOf.ts';
import { type Move, MoveList } from './moveList.ts';
import { moveWithReplica } from './replicaMove.ts';
import { type MoveContext, moveContextOf } from './surroundings.ts';
import { takeSnapshotsAlong } from './takeSnapshotsAlong.ts';
import { watchMembers } from './watchMembers.ts';

const lookAgainMs = 3000;
/** The other host asks this one for confirmation, and may have to open a connection first. */
const expectTimeoutMs = 30_000;
/**
 * How often to retry a VM while the hypervisor is busy with it, for example with a backup or a migration
 * started by another program.
 */
const busyTries = 40;
/** How often to retry while hosts do not answer. */
const silentTries = 8;

const cancelled = 'The move was cancelled.';

/**
 * Moves the VMs that this host was asked to move, until nothing is left to do. Runs one move at a time to
 * each host: two would share the network link and both take twice as long. If `signal` is aborted, VMs in
 * transit stay here. Their requests stay too, so remove them first to cancel the moves for good. Resolves
 * with the number of VMs that should have moved and did not.
 */
export async function runMoves(host: Host, signal: AbortSignal): Promise<number> {
  return await host.exclusively('moves', () => new Mover(host, signal).run());
}

/** A restore takes its locks only after its worker has started and planned it. A move meanwhile would make it fail. */
async function mustNotAwaitRestore(host: Host, { uuid, name }: Move): Promise<void> {
  const { tasks = [] } = (await readBackupStatus(host)) ?? {};
  const isBeginning = tasks.some(
    ({ kind, vm, state, share }) =>
      kind === 'restore' && vm.uuid === uuid && state === 'running' && share === undefined,
  );
  if (isBeginning) throw new MinimeError({ kind: 'busy', message: `${name} is being restored.` });
}

class Mover {
  readonly #host: Host;
  readonly #signal: AbortSignal;
  readonly #list: MoveList;
  readonly #display: StatusFile<Moves>;
  /** By target host. */
  readonly #active = new Map<string, Promise<void>>();
  readonly #aborts = new Map<string, AbortController>();
  /** Names of the VMs that have left, by target. A migration by an admin has an event of its own. */
  readonly #departed = new Map<string, string[]>();

  constructor(host: Host, signal: AbortSignal) {
    this.#host = host;
    this.#signal = signal;
    this.#list = new MoveList(host.clock.now());
    this.#display = movesDisplay(host);
  }

  async run(): Promise<number> {
    await finishOld(this.#host);
    const members = watchMembers(this.#host, (lost) => this.#aborts.get(lost)?.abort());
    const cancel = (): void => {
      for (const abort of this.#aborts.values()) abort.abort();
    };
    this.#signal.addEventListener('abort', cancel);
    try {
      await this.#rounds();
    } finally {
      members.stop();
      this.#signal.removeEventListener('abort', cancel);
      await Promise.all(this.#active.values());
    }
    return await this.#finish();
  }

  async #rounds(): Promise<void> {
    while (!this.#signal.aborted) {
      const around = await moveContextOf(this.#host);
      const requests = await readRequests(this.#host);
      this.#list.take(requests, around);
      for (const move of this.#list.settleGone(around)) {
        move.home ??= await homeElsewhere(this.#host, move.uuid);
        // The next run hands over what is on the list of moved VMs.
        await noteLeaving(this.#host, movedFrom(move, move.goesTo ?? ''));
      }
      for (const move of this.#list.withdrawn(requests)) this.#withdraw(move);
      const ready = this.#list.ready(this.#host.clock.elapsed());
      if (ready.length > 0) this.#begin(ready, around);
      await this.#show();
      const isDone = this.#active.size === 0 && this.#list.open().length === 0;
      if (isDone && !this.#list.awaits(requests, around, this.#host.clock.elapsed())) return;
      const next = this.#host.clock.sleep(lookAgainMs, this.#signal).catch(() => undefined);
      await Promise.race([...this.#active.values(), next]);
    }
  }

  #withdraw(move: Move): void {
    move.withdrawn = true;
    if (move.state === 'moving') this.#aborts.get(move.goesTo ?? '')?.abort();
    else this.#giveUp(move, cancelled);
  }

  #giveUp(move: Move, reason: string): void {
    if (!this.#list.free(move)) this.#list.stays(move, reason);
  }

  #begin(ready: readonly Move[], around: MoveContext): void {
    const moving = this.#list.moving();
    const decisions = decideMoves({
      ...around,
      candidates: ready,
      inTransit: moving.map((vm) => ({ vm, to: vm.goesTo ?? '' })),
    });
    for (const decision of decisions) {
      const move = this.#list.get(decision.uuid);
      if (move === undefined) continue;
      if ('stays' in decision) this.#stays(move, decision, around);
      else if (!this.#active.has(decision.to)) this.#start(move, decision.to, around);
    }
  }

  /** Tries again later if a silent host might still take the VM, or if others are on their way. */
  #stays(move: Move, { stays: reason, isForRoom }: Stay, { silent }: MoveContext): void {
    // The target of a move already lacks the memory that has arrived, and we also reserve all of it. Whether
    // there is room for this VM shows only when the others have arrived.
    if (isForRoom && this.#active.size > 0) {
      move.reason = reason;
      return;
    }
    const hopeful = move.unmovable === undefined && silent.length > 0 && move.laterTries < silentTries;
    if (hopeful) this.#list.later(move, this.#host.clock.elapsed(), reason);
    else this.#giveUp(move, reason);
  }

  #start(move: Move, to: string, around: MoveContext): void {
    this.#list.begin(move, to);
    const abort = new AbortController();
    this.#aborts.set(to, abort);
    const work = this.#move(move, to, around, abort.signal).finally(() => {
      this.#active.delete(to);
      this.#aborts.delete(to);
    });
    this.#active.set(to, work);
  }

  /** Never rejects: a failure is noted in the move itself. */
  async #move(move: Move, to: string, around: MoveContext, signal: AbortSignal): Promise<void> {
    const { uuid, name } = move;
    const { log } = this.#host;
    try {
      // `vm.leaving` relies on this file.
      await this.#show();
      await mustNotAwaitRestore(this.#host, move);
      const onProgress = (percent: number): void => {
        move.percent = percent;
        this.#display.progress(() => this.#list.moves(this.#signal.aborted));
      };
      const options = { signal, onProgress, sharedDisks: move.sharedDisks };
      const migrate = (more: MigrationOptions = {}): Promise<void> =>
        this.#host.exclusively(`snapshots-${uuid}`, () =>
          this.#migrate(move, to, around, { ...options, ...more }),
        );
      const vm = around.vms.find((each) => each.uuid === uuid);
      await (vm !== undefined && usesReplica(vm, await new PortabilityReader(this.#host).view())
        ? moveWithReplica(this.#host, vm, to, options, migrate)
        : migrate());
      log.info({ vm: name, to }, 'migrated a VM');
      // From here on the VM runs on the other host, and the move cannot be cancelled.
      await this.#arrived(move, to);
      // Until the other host has secured the VM, this host must restart it if it stops.
      if (move.reason !== undefined) await this.#host.agent.startOwnVms();
    } catch (error) {
      log.warn({ error, vm: name, to }, 'cannot migrate a VM');
      await this.#failed(move, to, error);
      await restoreSnapshots(this.#host);
    }
    await this.#show();
  }

  async #migrate(
    move: Move,
    to: string,
    { vms }: MoveContext,
    options: MigrationOptions & { signal: AbortSignal },
  ): Promise<void> {
    const { signal } = options;
    const { uuid, name } = move;
    const { peers, hypervisor } = this.#host;
    const vm = vms.find((each) => each.uuid === uuid);
    const along = vm === undefined ? {} : await takeSnapshotsAlong(this.#host, vm);
    move.home = await homeElsewhere(this.#host, uuid);
    const home = move.home ?? (await nodeNameOf(this.#host));
    const expected = { uuid, name, home, ...along };
    await peers.call(to, 'vm.expect', expected, { timeoutMs: expectTimeoutMs, signal });
    await noteLeaving(this.#host, movedFrom(move, to));
    await hypervisor.migrate(uuid, to, options);
  }

  async #failed(move: Move, to: string, error: unknown): Promise<void> {
    const { kind, message, remedy } = toErrorInfo(error);
    const reason = [message, remedy].filter((part) => part !== undefined).join(' ');
    if (move.state === 'moved') return;
    if (await this.hasArrivedAnyway(move, to)) return;
    if (this.#signal.aborted) this.#list.stays(move, cancelled);
    else if (move.withdrawn === true) this.#giveUp(move, cancelled);
    else if (error instanceof NotConverging) await this.#tooBusy(move, to, reason);
    else if (kind === 'busy' && move.laterTries < busyTries)
      this.#list.later(move, this.#host.clock.elapsed(), message);
    else if (kind === 'cancelled') this.#list.refused(move, to, `${to} was lost while the VM was on its way`);
    else this.#list.refused(move, to, reason);
  }

  /** No other host is tried: that would slow the guest down as long again, on the same network. */
  async #tooBusy(move: Move, to: string, reason: string): Promise<void> {
    this.#list.stays(move, reason);
    const self = await nodeNameOf(this.#host);
    const text = `${move.name} was not migrated from ${self} to ${to}.`;
    await noteEvent(this.#host, {
      kind: 'vm-power',
      severity: 'warning',
      host: self,
      text,
      details: [reason],
    });
  }

  /**
   * True if the VM has arrived after all: the connection may have been lost before success was reported, or a
   * migration that an earlier agent began has taken it to another host than `to`.
   */
  async hasArrivedAnyway(move: Move, to: string): Promise<boolean> {
    try {
      const around = await moveContextOf(this.#host);
      const isHere = around.runsHere(move.uuid);
      const there = isHere ? undefined : around.runnerOf(move.uuid);
      if (there !== undefined) {
        move.home ??= await homeElsewhere(this.#host, move.uuid);
        await this.#arrived(move, there);
        return true;
      }
      // If no host runs it, its owner shut it down on the way, and it must not be started again.
      const knowsItsVms = around.surveys.some(({ host, defined }) => host === to && defined !== undefined);
      const isNotThere = knowsItsVms && !around.isOn(move.uuid, to);
      if (isHere || isNotThere) await noteStayed(this.#host, move.uuid);
    } catch (error) {
      this.#host.log.warn({ error, vm: move.name }, 'cannot locate a VM after a failed migration');
    }
    return false;
  }

  async #arrived(move: Move, to: string): Promise<void> {
    const doubt = await handOver(this.#host, movedFrom(move, to), { wanted: true });
    // Not before: to withdraw a move that has not ended aborts what goes to this host.
    move.goesTo = to;
    this.#list.moved(move, doubt);
    if (move.chosen !== true) this.#departed.set(to, [...(this.#departed.get(to) ?? []), move.name]);
  }

  async #noteDeparted(): Promise<void> {
    for (const [to, names] of this.#departed) {
      const self = await nodeNameOf(this.#host);
      const what = names.length === 1 ? (names[0] ?? '') : `${names.length} VMs`;
      await noteEvent(this.#host, {
        kind: 'vm-power',
        severity: 'info',
        host: self,
        text: `${what} migrated from ${self} to ${to}.`,
        ...(names.length === 1 ? {} : { details: names }),
      });
    }
  }

  async #finish(): Promise<number> {
    for (const move of this.#list.open()) this.#list.stays(move, cancelled);
    this.#list.end(this.#host.clock.now());
    await this.#noteDeparted();
    if (!this.#signal.aborted)
      for (const request of this.#list.requests()) await dropRequest(this.#host, request);
    await this.#show();
    return this.#list.left();
  }

  /** A run without requests keeps showing the result of the previous one. */
  async #show(): Promise<void> {
    const isAsked = this.#list.requests().length > 0;
    if (!isAsked && (await readMoves(this.#host))?.endedAt !== undefined) return;
    await this.#display.show(this.#list.moves(this.#signal.aborted));
  }
}

const movedFrom = ({ uuid, name, chosen, home }: Move, to: string): MovedFrom => ({
  uuid,
  name,
  to,
  chosen,
  home,
});
