import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HomeDisk } from '../../../quorum-disk/homeDisk.ts';
import type { JournalEvent } from '../../../quorum-disk/journalEvents.ts';
import type { FailoverWorld } from './deps.ts';
import { journalNotWritten } from './problems.ts';

interface NotesListener {
  onProblem: (finding: Finding) => void;
  /** Called with a finding that no longer holds. */
  onSolved: (finding: Finding) => void;
}

/**
 * Writes to the journals of a failover. Never rejects: VMs must not stay down because a journal cannot be
 * written. Without a journal, the next owner can still ask all hosts what runs.
 */
export class Notes {
  readonly #world: Pick<FailoverWorld, 'clock' | 'log'>;
  readonly #listener: NotesListener;
  readonly id: string;
  readonly disks = new Map<string, HomeDisk>();
  /** Homes whose journals say that this failover has ended. Whoever gets the disk of another home continues it. */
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
   * Resolves when the event is on the disks of these homes. False if all these disks have moved to other hosts,
   * which are responsible for the VMs now.
   */
  async write(homes: readonly string[], event: JournalEvent): Promise<boolean> {
    const { clock, log } = this.#world;
    log.info({ failover: this.id, homes, ...event }, `failover: ${event.what}`);
    const line = { id: this.id, at: clock.now(), event };
    const here = await Promise.all(
      homes.map(async (home) => {
        const isHere = await this.#write(home, (disk) => disk.append(line));
        if (isHere && event.what === 'ended') this.#ended.add(home);
        return isHere;
      }),
    );
    return here.includes(true);
  }

  /** False if the disk has moved to another host. */
  async #write(home: string, work: (disk: HomeDisk) => Promise<void>): Promise<boolean> {
    const disk = this.disks.get(home);
    if (disk === undefined) return false;
    try {
      await work(disk);
      this.#listener.onSolved(journalNotWritten(home, ''));
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'not-found') return false;
      this.#world.log.error({ error, home }, 'cannot write the journal');
      this.#listener.onProblem(journalNotWritten(home, toErrorInfo(error).message));
    }
    return true;
  }
}
