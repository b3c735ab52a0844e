import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import type { FailoverWorld } from './deps.ts';
import { journalNotWritten } from './problems.ts';

interface NotesListener {
  onProblem: (finding: Finding) => void;
  /** Called with a finding that no longer holds. */
  onSolved: (finding: Finding) => void;
}

/**
 * Writes the journals of one round. Each quorum disk of the round has a journal, from which the next owner
 * continues if this owner dies. A *home* is the host that such a disk belongs to.
 *
 * No method rejects: VMs must not stay down because a journal cannot be written. Without a journal, the next
 * owner can still ask all hosts what runs.
 */
export class Notes {
  readonly #world: Pick<FailoverWorld, 'clock' | 'log'>;
  readonly #listener: NotesListener;
  /** The id of the failover. */
  readonly id: string;
  /**
   * The quorum disks of this failover, by home. The round adds a disk when it takes on that home, and removes
   * the disk once it is no longer mounted here.
   */
  readonly disks = new Map<string, HomeDisk>();
  /**
   * The homes whose journals say that this failover has ended. If the disk of any other home moves, the host
   * that gets the disk continues the failover.
   */
  readonly #ended = new Set<string>();

  constructor(id: string, world: Pick<FailoverWorld, 'clock' | 'log'>, listener: NotesListener) {
    this.id = id;
    this.#world = world;
    this.#listener = listener;
  }

  hasEndedFor(home: string): boolean {
    return this.#ended.has(home);
  }

  /** Replaces the journal on the disk of this home with a new one that has these events. */
  async begin(home: string, events: readonly JournalEvent[]): Promise<void> {
    this.#ended.delete(home);
    const at = this.#world.clock.now();
    await this.#write(home, (disk) => disk.beginJournal(events.map((event) => ({ id: this.id, at, event }))));
  }

  /**
   * Appends the event to the journals of these homes, and resolves when the writes are over. Returns false if
   * all these disks have moved to other hosts, which are responsible for the VMs now.
   */
  async write(homes: readonly string[], event: JournalEvent): Promise<boolean> {
    const { clock, log } = this.#world;
    log.info({ failover: this.id, homes, ...event }, `failover: ${event.what}`);
    const line = { id: this.id, at: clock.now(), event };
    const isDiskHere = await Promise.all(
      homes.map(async (home) => {
        const isHere = await this.#write(home, (disk) => disk.append(line));
        if (isHere && event.what === 'ended') this.#ended.add(home);
        return isHere;
      }),
    );
    return isDiskHere.includes(true);
  }

  /**
   * Runs one write, and returns whether the disk is still here. A write that fails on a disk that is still
   * here is reported as a problem.
   */
  async #write(home: string, work: (disk: HomeDisk) => Promise<void>): Promise<boolean> {
    const disk = this.disks.get(home);
    if (disk === undefined) return false;
    try {
      await work(disk);
      // The home alone identifies the problem, so the cause is left empty.
      this.#listener.onSolved(journalNotWritten(home, ''));
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'not-found') return false;
      this.#world.log.error({ error, home }, 'cannot write the journal');
      this.#listener.onProblem(journalNotWritten(home, toErrorInfo(error).message));
    }
    return true;
  }
}
