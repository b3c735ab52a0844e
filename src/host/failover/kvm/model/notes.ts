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
 * Writes to the journals of a failover, from which the next owner continues if this one dies. Never rejects:
 * VMs must not stay down because a journal cannot be written. Without a journal, the next owner can still ask
 * all hosts what runs.
 */
export class Notes {
  readonly #world: Pick<FailoverWorld, 'clock' | 'log'>;
  readonly #listener: NotesListener;
  /** The id of the failover. */
  readonly id: string;
  /** The quorum disks of this failover, by home. Each disk has a journal of its own. */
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

  /** Replaces the journal on the disk of this home. */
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
    const areHere = await Promise.all(
      homes.map(async (home) => {
        const isHere = await this.#write(home, (disk) => disk.append(line));
        if (isHere && event.what === 'ended') this.#ended.add(home);
        return isHere;
      }),
    );
    return areHere.includes(true);
  }

  /** Returns false if the disk has moved to another host. Any other error is reported, and returns true. */
  async #write(home: string, work: (disk: HomeDisk) => Promise<void>): Promise<boolean> {
    const disk = this.disks.get(home);
    if (disk === undefined) return false;
    try {
      await work(disk);
      // A finding is recognized without its cause, so the cause is left empty.
      this.#listener.onSolved(journalNotWritten(home, ''));
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'not-found') return false;
      this.#world.log.error({ error, home }, 'cannot write the journal');
      this.#listener.onProblem(journalNotWritten(home, toErrorInfo(error).message));
    }
    return true;
  }
}
