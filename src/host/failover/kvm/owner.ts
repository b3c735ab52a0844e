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
  const begunAt = world.clock.now();
  // True if another process of this host ended the journal's failover while we waited for its lock.
  // A journal that has not ended gets the time 0, which is before any wait.
  const wasHandledHere = ({ owners, endedAt = 0 }: JournalState): boolean =>
    owners.at(-1)?.host === world.self && endedAt >= (waitingSince ?? begunAt) && endedAt < begunAt;
  const watch = new HomeWatch(world);
  const handover = new Handover(world);
  const states: RoundState[] = [];
  /** Rounds that have ended, but still retry VMs, or have not handed all VMs over to their new hosts. */
  const open = new Set<Round>();
  /** Rounds that have ended, and have nothing left to do unless an admin wants one of their VMs to run. */
  const closed = new Set<Round>();
  const fileAsOpenOrClosed = (round: Round): void => {
    (round.isOpen ? open : closed).add(round);
    (round.isOpen ? closed : open).delete(round);
  };
  const waits = new WaitNotifier(world);
  const diskNoteUpdates: Promise<void>[] = [];
  let unreadable: Finding[] = [];
  /** True once a round has work left here, but another host continues its record. */
  let beginsAnew = false;
  const show = async (): Promise<void> => {
    const running = states.filter(({ endedAt }) => endedAt === undefined).map(({ notes }) => notes.id);
    const problems = states.flatMap((state) => [...state.problems.values()]);
    const down = [...open].flatMap((round) => round.down);
    await world.show(running, [...watch.problems, ...unreadable, ...problems, ...down]);
  };
  const runRound = async (round: Round): Promise<void> => {
    // This is undefined at the first run of a round, so that run always counts as a change.
    const runningBefore = open.has(round) ? round.running : undefined;
    const ended = await round.run();
    // The cluster keeps a note of what each quorum disk holds, to detect an old state. The notes are updated
    // in the background; only the end of `ownFailovers` waits for that. A retry that got no further VM
    // running has changed no disk, and needs no new note.
    if (ended && round.running !== runningBefore)
      for (const disk of round.disks) diskNoteUpdates.push(world.noteDisk(disk));
    fileAsOpenOrClosed(round);
    beginsAnew = !ended && round.isOpen;
    await show();
  };
  try {
    while (!signal.aborted && !beginsAnew) {
      const ready = await watch.poll();
      await waits.reconcile([...watch.problems, ...unreadable]);
      unreadable = [];
      await show();
      if (ready.length > 0) {
        const { policy, problems } = await world.policy();
        const options: RoundOptions = {
          world,
          kind: 'failover',
          policy,
          policyProblems: problems,
          signal,
          handover,
          watch,
          // If a run record is unusable, a failover starts all VMs of that home, so that none is missing.
          readOptions: ({ settled }: ReadyHome) => ({ withoutRecord: 'all', settled }),
          wasHandledHere,
          show,
          onBegin: (state: RoundState) => {
            states.push(state);
            return show();
          },
        };
        const begun = await Round.begin(options, ready);
        unreadable = begun.unreadable;
        if (begun.round !== undefined) {
          // The new round handles everything on these disks from now on.
          for (const rounds of [open, closed])
            for (const round of rounds)
              if ([...begun.round.disks].some((disk) => round.disks.has(disk))) {
                rounds.delete(round);
                await round.replaced();
              }
          await runRound(begun.round);
          continue;
        }
      }
      for (const round of closed) if (await round.hasAdminRequest()) open.add(round);
      const due = await firstDue(open);
      if (due !== undefined) {
        await runRound(due);
        continue;
      }
      for (const round of open) fileAsOpenOrClosed(round);
      const idle = ready.length === 0 && watch.waiting === 0 && open.size === 0;
      // `clearing` is true while other hosts are still being told of the VMs that were handed over.
      if (idle && !handover.clearing) break;
      await pause(world.clock, pollEveryMs, { signal });
    }
  } finally {
    // This also runs after an error, since the next try must be the only one that writes to the disks.
    await handover.stop();
    await Promise.all(diskNoteUpdates);
    await Promise.all(states.map((state) => withdraw(state)));
    await Promise.all(states.map(({ sender }) => sender.close()));
    await world.show([], []);
  }
  // The work that is left continues from the journals, as it would in another process of this host.
  if (beginsAnew && !signal.aborted) return await ownFailovers(world, signal, waitingSince ?? begunAt);
  // Waits until the notifications are sent, unless this failover is being stopped. In that case the caller is
  // waiting for it, and the next owner notifies the admins.
  if (!signal.aborted) await pause(world.clock, notifyMs, { signal, woken: world.notified() });
}

async function firstDue(rounds: ReadonlySet<Round>): Promise<Round | undefined> {
  for (const round of rounds) if (await round.isDue()) return round;
  return undefined;
}
