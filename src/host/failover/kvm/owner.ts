import type { Finding } from '../../../contract/finding.ts';
import { pause } from '../../../util/time.ts';
import type { JournalState } from '../../cluster/quorum-disk/replay.ts';
import { Handover } from './hand-over/handover.ts';
import type { FailoverWorld } from './model/deps.ts';
import type { RoundState } from './model/roundState.ts';
import { withdraw } from './plan/announce.ts';
import { HomeWatch, type ReadyHome } from './read/homes.ts';
import { WaitNotifier } from './read/waits.ts';
import type { RoundOptions } from './round/beginRound.ts';
import { Round } from './round/round.ts';

const pollEveryMs = 2000;
/**
 * The longest wait for notifications at the end. Sending gives up earlier if the admins cannot be reached.
 */
const notifyMs = 90_000;

/**
 * The main loop of a failover's owner. It takes care of the VMs of all other hosts whose quorum disks are
 * mounted here, until nothing is left to do for them or `signal` is aborted. It begins a `Round` when the VMs
 * of a home may start, and runs an ended round again when more can be done.
 *
 * The caller must hold the failover lock of this host. `waitingSince` is when the caller began to wait for
 * that lock, in Unix milliseconds.
 */
export async function ownFailovers(
  world: FailoverWorld,
  signal: AbortSignal,
  waitingSince?: number,
): Promise<void> {
  const lockedAt = world.clock.now();
  const askedAt = waitingSince ?? lockedAt;
  // Another process of this host may have ended a failover while we waited for its lock. The VMs that it has
  // just left down are not tried again at once, which would repeat its messages to the admins.
  const wasHandledHere = ({ owners, endedAt }: JournalState): boolean =>
    owners.at(-1)?.host === world.self && endedAt !== undefined && endedAt >= askedAt && endedAt < lockedAt;
  const owner = new Owner(world, signal, wasHandledHere);
  await owner.run();
  // If this failover is being stopped, the caller is waiting for it, and the next owner notifies the admins.
  if (signal.aborted) return;
  // The work that is left continues from the journals, as it would in another process of this host.
  if (owner.mustBeginAnew) return await ownFailovers(world, signal, askedAt);
  await pause(world.clock, notifyMs, { signal, woken: world.notified() });
}

/** The rounds of one call of `ownFailovers`. It runs one round at a time, and new failures come first. */
class Owner {
  readonly #world: FailoverWorld;
  readonly #signal: AbortSignal;
  readonly #wasHandledHere: (journal: JournalState) => boolean;
  /** Finds the homes whose VMs may start here. */
  readonly #watch: HomeWatch;
  readonly #handover: Handover;
  /** Notifies the admins if the VMs of a home have to wait. */
  readonly #waitNotifier: WaitNotifier;
  /** The states of all rounds so far, oldest first. */
  readonly #states: RoundState[] = [];
  /** Rounds that have run, and still have VMs to retry, or to hand over to their new hosts. */
  readonly #open = new Set<Round>();
  /** Rounds that have ended, and have nothing left to do unless an admin wants one of their VMs to run. */
  readonly #closed = new Set<Round>();
  /** The updates that `#runRound` has begun in the background. `run` waits for them at its end. */
  readonly #diskNoteUpdates: Promise<void>[] = [];
  /** Findings about the disks that `#beginRound` could not read. Each pass of `run` clears them. */
  #unreadable: Finding[] = [];
  /** True once a round was broken off with work left here, which a new owner must take up. */
  mustBeginAnew = false;

  constructor(world: FailoverWorld, signal: AbortSignal, wasHandledHere: (journal: JournalState) => boolean) {
    this.#world = world;
    this.#signal = signal;
    this.#wasHandledHere = wasHandledHere;
    this.#watch = new HomeWatch(world);
    this.#handover = new Handover(world);
    this.#waitNotifier = new WaitNotifier(world);
  }

  async run(): Promise<void> {
    try {
      while (!this.#signal.aborted && !this.mustBeginAnew) {
        const ready = await this.#watch.poll();
        await this.#waitNotifier.reconcile([...this.#watch.problems, ...this.#unreadable]);
        this.#unreadable = [];
        await this.#show();
        const newRound = ready.length > 0 ? await this.#beginRound(ready) : undefined;
        const round = newRound ?? (await this.#findRoundToRetry());
        if (round !== undefined) {
          await this.#runRound(round);
          continue;
        }
        for (const openRound of this.#open) this.#fileAsOpenOrClosed(openRound);
        const isIdle = ready.length === 0 && this.#watch.waiting === 0 && this.#open.size === 0;
        // `clearing` is true while other hosts are still being informed of the VMs that were handed over.
        if (isIdle && !this.#handover.clearing) break;
        await pause(this.#world.clock, pollEveryMs, { signal: this.#signal });
      }
    } finally {
      // This also runs after an error, since the next owner must be the only one that writes to the disks.
      await this.#handover.stop();
      await Promise.all(this.#diskNoteUpdates);
      await Promise.all(this.#states.map((state) => withdraw(state)));
      await Promise.all(this.#states.map(({ sender }) => sender.close()));
      await this.#world.show([], []);
    }
  }

  /** Begins a round for these homes. Returns undefined if none of their disks is readable and needs one. */
  async #beginRound(homes: readonly ReadyHome[]): Promise<Round | undefined> {
    const { policy, problems } = await this.#world.policy();
    const options: RoundOptions = {
      world: this.#world,
      kind: 'failover',
      policy,
      policyProblems: problems,
      signal: this.#signal,
      handover: this.#handover,
      watch: this.#watch,
      // If a run record is unusable, a failover starts all VMs of that home, so that none is missing.
      readOptions: ({ settled }) => ({ withoutRecord: 'all', settled }),
      wasHandledHere: this.#wasHandledHere,
      show: () => this.#show(),
      onBegin: (state) => {
        this.#states.push(state);
        return this.#show();
      },
    };
    const { round, unreadable } = await Round.begin(options, homes);
    this.#unreadable = unreadable;
    if (round !== undefined) await this.#dropRoundsReplacedBy(round);
    return round;
  }

  /**
   * Drops the rounds that share a disk with `newRound`, which handles everything on its disks from now on.
   */
  async #dropRoundsReplacedBy(newRound: Round): Promise<void> {
    for (const rounds of [this.#open, this.#closed]) {
      for (const oldRound of rounds) {
        const sharesDisk = [...newRound.disks].some((disk) => oldRound.disks.has(disk));
        if (!sharesDisk) continue;
        rounds.delete(oldRound);
        await oldRound.replaced();
      }
    }
  }

  /** Returns the first ended round that should run again now, if any. An admin can reopen a closed round. */
  async #findRoundToRetry(): Promise<Round | undefined> {
    for (const round of this.#closed) if (await round.hasAdminRequest()) this.#open.add(round);
    for (const round of this.#open) if (await round.isDue()) return round;
    return undefined;
  }

  async #runRound(round: Round): Promise<void> {
    // The count is undefined at the first run of a round, so that run always counts as a change.
    const runningBefore = this.#open.has(round) ? round.running : undefined;
    const isBrokenOff = (await round.run()) === 'broken-off';
    // The cluster keeps a note of what each quorum disk holds, to detect an old state. A retry that got no
    // further VM running has changed no disk, and needs no new note.
    if (!isBrokenOff && round.running !== runningBefore)
      for (const disk of round.disks) this.#diskNoteUpdates.push(this.#world.noteDisk(disk));
    this.#fileAsOpenOrClosed(round);
    // A run is broken off if it is stopped, or if another host has taken over the round's record.
    this.mustBeginAnew = isBrokenOff && round.isOpen;
    await this.#show();
  }

  #fileAsOpenOrClosed(round: Round): void {
    if (round.isOpen) {
      this.#open.add(round);
      this.#closed.delete(round);
    } else {
      this.#closed.add(round);
      this.#open.delete(round);
    }
  }

  /** Publishes the rounds in progress and all current problems, so that consoles can show them. */
  async #show(): Promise<void> {
    const inProgress = this.#states.filter(({ endedAt }) => endedAt === undefined);
    const ids = inProgress.map(({ notes }) => notes.id);
    const problems = this.#states.flatMap((state) => [...state.problems.values()]);
    const down = [...this.#open].flatMap((round) => round.down);
    await this.#world.show(ids, [...this.#watch.problems, ...this.#unreadable, ...problems, ...down]);
  }
}
