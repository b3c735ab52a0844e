import { nextStamp } from '../../../contract/cluster/failover.ts';
import type { Finding } from '../../../contract/finding.ts';
import { oneAtATime, type Queue } from '../../../util/queue.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { makeFolder } from '../../cluster/quorum-disk/room.ts';
import { type DiskKey, readSigned, writeSigned } from '../../cluster/quorum-disk/signedFile.ts';
import { journalFile, localCopy, localCopyFolder } from '../../cluster/vmware-access/lastState.ts';
import type { Host } from '../../host.ts';
import { commitTo } from '../../store/homeState.ts';
import { findingOf } from '../../util/findingOf.ts';
import {
  emptyState,
  type FailoverState,
  fromStored,
  type StoredState,
  storedStateSchema,
  toStored,
} from './state.ts';

/**
 * Marks a journal as a copy. A copy is some seconds old, so any of the hosts in `names` may have been told to
 * start a VM since, even a VM that was being shut down.
 */
export const asCopy = (state: StoredState, names: string[]): StoredState => ({
  ...state,
  unheard: names,
  stopping: [],
});

const writeTo = (host: Host, disk: DiskKey, state: StoredState): Promise<void> =>
  commitTo(host, disk, async (open) => {
    await makeFolder(open.folder);
    await writeSigned(open, journalFile, 'vmware', storedStateSchema, state);
  });

/** A save waits only this long for the local copy, so that a slow system disk holds up no start. */
const copyMs = 1000;

/** The keeper and the standby of one agent both write the local copy, so they take turns. */
const copyQueues = new WeakMap<Host, Queue>();
/**
 * This map has the stamp of the last copy that a keeper wrote here, for as long as that keeper acts. The
 * standby may have read the quorum disk before that, and must not put its older journal back.
 */
const keptStamps = new WeakMap<Host, number>();

export function writeJournalCopy(host: Host, state: StoredState): Promise<void> {
  const inTurn = copyQueues.get(host) ?? oneAtATime();
  copyQueues.set(host, inTurn);
  return inTurn(async () => {
    if ((state.stamp ?? 0) >= (keptStamps.get(host) ?? 0)) await writeTo(host, await localCopy(host), state);
  });
}

/** The journal holds the state of the failover, and saves it on the quorum disk. */
export class Journal {
  readonly failover: FailoverState;
  problem: Finding | undefined;
  /** The journal is new if no earlier state was found. */
  isNew = false;
  readonly #host: Host;
  readonly #disk: DiskKey;
  readonly #inTurn = oneAtATime();
  #saved: string;
  /**
   * This set has the `.vmx` of each VM that was wanted at the last write. It is empty if the local copy may
   * lack them.
   */
  #wanted = new Set<string>();
  #siteStops: number | undefined;
  #stamp: number | undefined;
  #next: Promise<boolean> | undefined;
  #isClosed = false;

  private constructor(host: Host, disk: DiskKey, { stamp, ...failover }: FailoverState) {
    this.#stamp = stamp;
    this.#host = host;
    this.#disk = disk;
    this.failover = failover;
    this.#saved = JSON.stringify(toStored(failover));
  }

  /**
   * Opens the journal on `disk`, or continues from `inherited`, which is a copy that is newer than the file.
   * If there is no such copy and the file is not trusted, the journal begins anew from the last states of the
   * hosts in `names`.
   */
  static async open(
    host: Host,
    disk: DiskKey,
    names: string[],
    inherited: StoredState | undefined,
  ): Promise<Journal> {
    const found = await readSigned(disk, journalFile, 'vmware', storedStateSchema);
    if ('cause' in found) host.log.error({ cause: found.cause }, 'cannot use the journal of the ESXi hosts');
    const stored = inherited ?? (found.state === 'good' ? found.value : undefined);
    const unheard = found.state === 'missing' ? undefined : names;
    const journal = new Journal(
      host,
      disk,
      stored === undefined ? { ...emptyState(), unheard } : fromStored(stored),
    );
    keptStamps.delete(host);
    if (inherited !== undefined) journal.#saved = '';
    journal.isNew = stored === undefined;
    return journal;
  }

  get stamp(): number | undefined {
    return this.#stamp;
  }

  /** Saves the present state. Resolves with false if it was not stored in time, and never rejects. */
  save(): Promise<boolean> {
    this.#next ??= withTimeout(
      this.#inTurn(() => this.#write()),
      5000,
      { clock: this.#host.clock },
    ).then(
      () => {
        this.problem = undefined;
        return !this.#isClosed;
      },
      (error: unknown) => {
        this.problem = findingOf(error, { id: 'vmware-journal-not-saved', severity: 'error' });
        this.problem = {
          ...this.problem,
          cause: this.problem.title,
          title: 'Minime cannot save which VMs of ESXi hosts should run.',
        };
        return false;
      },
    );
    return this.#next;
  }

  /** Nothing is written once this has resolved. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#inTurn(async () => keptStamps.delete(this.#host));
  }

  async #write(): Promise<void> {
    // Those who ask in the same moment share one write.
    await Promise.resolve();
    this.#next = undefined;
    const text = JSON.stringify(toStored(this.failover));
    if (text === this.#saved || this.#isClosed) return;
    this.#stamp = nextStamp(this.#host.clock.now(), this.#stamp);
    const state = { ...(JSON.parse(text) as StoredState), stamp: this.#stamp };
    try {
      await writeTo(this.#host, this.#disk, state);
    } catch (error) {
      await this.#keepCopy(state);
      throw error;
    }
    this.#saved = text;
    // A newly wanted VM goes into the local copy at once. The quorum disk may fail before any host has
    // fetched the journal, and nothing else says that this VM should run.
    const wanted = state.hosts.flatMap((host) => host.wanted.map(({ vmx }) => vmx));
    const names = state.hosts.map(({ name }) => name);
    // So does the count of the site's stops, by which this host would name the next one.
    const hasNews = wanted.some((vmx) => !this.#wanted.has(vmx)) || state.siteStops !== this.#siteStops;
    this.#siteStops = state.siteStops;
    this.#wanted = new Set(wanted);
    if (hasNews && this.#disk.folder !== localCopyFolder(this.#host))
      await pause(this.#host.clock, copyMs, { woken: this.#keepCopy(asCopy(state, names)) });
  }

  /** Writes the local copy. The next keeper takes the newest copy, and so learns of the latest starts. */
  async #keepCopy(state: StoredState): Promise<void> {
    keptStamps.set(this.#host, state.stamp ?? 0);
    try {
      await writeJournalCopy(this.#host, state);
    } catch (error) {
      this.#wanted.clear();
      this.#host.log.warn({ error }, 'cannot keep a copy of the state of the VMware hosts');
    }
  }
}
