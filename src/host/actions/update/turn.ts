import {
  turnOf,
  type UpdatedHost,
  type UpdateRun,
  type UpdateStep,
} from '../../../contract/cluster/update.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { updateRecord } from '../../cluster/policy/updateTurn.ts';
import { clusterHosts, type Host } from '../../host.ts';
import { currentRun, takeNote } from './calls.ts';
import { isInCluster } from './obstacles.ts';
import type { Note } from './transitions.ts';

const lookMs = 2000;
const asking = { timeoutMs: 30_000 };

/** Tries this host, then each other one. Resolves with undefined if no host has the documents of the cluster. */
async function throughAnyHost<T>(
  host: Host,
  self: string,
  here: () => Promise<T>,
  there: (name: string) => Promise<T>,
): Promise<T | undefined> {
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
  for (const attempt of [here, ...others.map((name) => () => there(name))]) {
    try {
      return await attempt();
    } catch (error) {
      if (toErrorInfo(error).kind === 'internal') throw error;
    }
  }
  return undefined;
}

/** Reads the run, through another host while the engine of this one is down. */
export const fetchRun = (host: Host, self: string): Promise<UpdateRun | null | undefined> =>
  throughAnyHost(
    host,
    self,
    async () =>
      isInCluster(await host.engine.state(), self)
        ? await updateRecord.read(host.engine)
        : await currentRun(host),
    async (name) => (await host.peers.call(name, 'update.run', {}, asking)).run,
  );

/** Ends the steps of a host whose run has stopped, or was cancelled. */
export class TurnOver extends Error {}

/** The turn of this host in one attempt of a run. It keeps its entry in the record up to date. */
export class Turn {
  readonly host: Host;
  readonly run: UpdateRun;
  readonly signal: AbortSignal;
  #entry: UpdatedHost;

  constructor(host: Host, run: UpdateRun, entry: UpdatedHost, signal: AbortSignal) {
    this.host = host;
    this.run = run;
    this.#entry = entry;
    this.signal = signal;
  }

  get entry(): UpdatedHost {
    return this.#entry;
  }

  get self(): string {
    return this.#entry.host;
  }

  /** Rejects with `TurnOver` unless the run goes on. So a step begins only after the record has allowed it. */
  async note(change: Partial<UpdatedHost>): Promise<void> {
    this.#mustGoOn(await this.write(change));
  }

  advance(step: UpdateStep, change: Partial<UpdatedHost> = {}): Promise<void> {
    return this.note({ ...change, step, since: Math.floor(this.host.clock.now()), detail: undefined });
  }

  /** Tries until a host has taken the note, and resolves with the run as it is then. */
  async write(change: Partial<UpdatedHost>, failure?: ErrorInfo): Promise<UpdateRun | null> {
    const { host, self, run } = this;
    const note: Note = { id: run.id, attempt: run.attempt, entry: { ...this.#entry, ...change }, failure };
    for (; ; await host.clock.sleep(lookMs, this.signal)) {
      this.signal.throwIfAborted();
      const after = await throughAnyHost(
        host,
        self,
        () => takeNote(host, self, note),
        async (name) => (await host.peers.call(name, 'update.note', note, asking)).run,
      );
      if (after === undefined) continue;
      this.#entry = note.entry;
      return after;
    }
  }

  /**
   * Calls `look` until it finds nothing to wait for, and shows meanwhile what it waits for. An error of the kinds `busy`,
   * `unreachable` and `timeout` counts as such a thing. After `limitMs`, this rejects with the last one.
   */
  async until(limitMs: number, look: () => Promise<ErrorInfo | undefined>, everyMs = lookMs): Promise<void> {
    const { clock } = this.host;
    for (const end = clock.elapsed() + limitMs; ; await clock.sleep(everyMs, this.signal)) {
      this.signal.throwIfAborted();
      const run = await fetchRun(this.host, this.self);
      if (run !== undefined) this.#mustGoOn(run);
      const wait = await look().catch((error: unknown) => {
        if (error instanceof MinimeError && ['busy', 'unreachable', 'timeout'].includes(error.kind))
          return error.info;
        throw error;
      });
      if (wait === undefined) return;
      if (clock.elapsed() >= end) {
        const cause =
          `${wait.cause ?? ''} The update has waited ${Math.round(limitMs / minuteMs)} minutes.`.trim();
        throw new MinimeError({ ...wait, cause });
      }
      if (run !== undefined && wait.message !== this.#entry.detail) await this.note({ detail: wait.message });
    }
  }

  #mustGoOn(run: UpdateRun | null): void {
    const isSame = run?.id === this.run.id && run.attempt === this.run.attempt;
    if (!isSame || run.state !== 'running' || turnOf(run)?.host !== this.self) throw new TurnOver();
  }
}
