import { type ErrorInfo, toErrorInfo } from '../../contract/errors.ts';
import type { VmwareState } from '../../contract/vmware/vmwareState.ts';
import { pause } from '../../util/time.ts';
import { minuteMs } from '../../util/units.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import type { KeptFiles } from './keptFiles.ts';
import { type Leftover, Leftovers } from './leftovers.ts';
import { nextSilentGuests, type SilentGuests } from './silentGuests.ts';
import { StoppedVms } from './stoppedVms.ts';

const pollEveryMs = 3000;
const choresEveryMs = 2 * minuteMs;

/** Follows one VMware host, in loops of its own, so that a slow host holds up no other. */
export class HostWatch {
  readonly reached: Reached;
  /** What it last said, perhaps to an earlier keeper. */
  state: VmwareState | undefined;
  /** Set while the API does not answer. `since`: Unix milliseconds. */
  silent: { since: number; error: ErrorInfo } | undefined;
  /** False until this keeper has asked it once. */
  isAsked = false;
  /** When the call began that it last answered, by `clock.elapsed`. */
  answeredAt = Number.NEGATIVE_INFINITY;
  /** The same in Unix milliseconds. From an earlier keeper, it is up to three minutes too early. */
  lastSeen: number | undefined;
  copiedAt: number | undefined;
  /** Why its files were not copied: most often, SSH is off. */
  choreError: ErrorInfo | undefined;
  silentGuests?: SilentGuests;
  readonly #files: KeptFiles;
  readonly #leftovers: Leftovers;
  readonly #stopped: StoppedVms;
  readonly #end = new AbortController();
  readonly #ended: Promise<void>;
  /** By `clock.elapsed`: when the poll that is under way counts as missed. */
  #dueAt = Number.POSITIVE_INFINITY;
  #tookMs = 0;
  #chores: Promise<void> | undefined;
  #choresAt = Number.NEGATIVE_INFINITY;

  constructor(reached: Reached, files: KeptFiles) {
    this.reached = reached;
    this.#files = files;
    this.#leftovers = new Leftovers(reached);
    this.#stopped = new StoppedVms(reached);
    this.#ended = this.#run();
  }

  get lastRunning(): string[] {
    return this.#stopped.lastRunning;
  }

  /** Undefined unless it answers now. */
  get live(): VmwareState | undefined {
    return this.isAsked && this.silent === undefined ? this.state : undefined;
  }

  /** True long before a call to a dead host times out. Nothing is decided by it. */
  get hasMissedPoll(): boolean {
    return this.silent !== undefined || this.reached.host.clock.elapsed() > this.#dueAt;
  }

  get unlocked(): ReadonlyMap<string, boolean> {
    return this.#files.unlocked;
  }

  get uuids(): ReadonlyMap<string, string> {
    return this.#files.uuids;
  }

  /** Asks now. An answer that comes late does not replace that to a later call. */
  async refresh(): Promise<VmwareState> {
    const { clock } = this.reached.host;
    const askedAt = clock.elapsed();
    const state = await this.reached.vmware.state();
    if (askedAt >= this.answeredAt) {
      this.state = state;
      this.#stopped.notice(state);
      // While the host was silent, the heartbeat may have come and gone.
      const before = (this.silent === undefined && this.silentGuests) || new Map();
      this.silentGuests = nextSilentGuests(before, state, { prefix: this.reached.prefix, now: askedAt });
      this.silent = undefined;
      this.answeredAt = askedAt;
      this.#tookMs = clock.elapsed() - askedAt;
      this.lastSeen = Math.floor(clock.now() - this.#tookMs);
      this.#dueAt = Number.POSITIVE_INFINITY;
    }
    return state;
  }

  get leftovers(): Leftover[] {
    return this.#leftovers.staying();
  }

  /** Does not wait for the host: it may hang, and the quorum disk must be free for the next keeper. */
  async stop(): Promise<void> {
    this.#end.abort();
    await this.#files.close();
    void this.#ended.then(() => this.reached.vmware.close());
  }

  async #run(): Promise<void> {
    const { host, known } = this.reached;
    const { signal } = this.#end;
    this.state = await this.#files.lastState().catch(() => undefined);
    if (this.state !== undefined) this.#stopped.notice(this.state);
    try {
      const seen = await this.#files.lastSeen();
      this.lastSeen ??= seen;
    } catch (error) {
      host.log.warn({ error, host: known.name }, 'cannot read when a VMware host last answered');
    }
    while (!signal.aborted) {
      const askedAt = host.clock.now();
      // A host with many VMs always takes long.
      this.#dueAt = host.clock.elapsed() + pollEveryMs + 2 * this.#tookMs;
      try {
        const state = await this.refresh();
        if (!signal.aborted && this.#chores === undefined)
          this.#chores = this.#doChores(state).finally(() => (this.#chores = undefined));
      } catch (error) {
        if (this.silent === undefined)
          host.log.warn({ error, host: known.name }, 'cannot reach a VMware host');
        this.silent = {
          // If the clock was set back, the silence would otherwise not be reported until it has caught up.
          since: Math.min(this.silent?.since ?? askedAt, askedAt),
          error: toErrorInfo(error, { host: known.name }),
        };
      }
      this.isAsked = true;
      await pause(host.clock, pollEveryMs, { signal });
    }
  }

  async #doChores(state: VmwareState): Promise<void> {
    const { host } = this.reached;
    const { clock } = host;
    const isDue = clock.elapsed() - this.#choresAt >= choresEveryMs;
    if (isDue) this.#choresAt = clock.elapsed();
    const results = await Promise.allSettled([
      this.#files.keepState(host, state),
      isDue && this.#files.keepSeen(host, this.lastSeen ?? 0),
      // What has failed waits for the next full round.
      isDue || this.choreError === undefined ? this.#files.keepVmx(this.reached, state, isDue) : undefined,
      this.#leftovers.remove(state, isDue),
      this.#stopped.report(state),
    ]);
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) this.choreError = toErrorInfo(failure.reason);
    else if (isDue) {
      this.choreError = undefined;
      this.copiedAt = clock.now();
    }
  }
}
