import { MinimeError } from '../../../../../contract/errors.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { MigrationOptions } from '../../../../ports/hypervisor.ts';
import { Convergence } from './convergence.ts';
import { type JobInfo, percentOf } from './jobInfo.ts';
import type { Tuning } from './tuning.ts';

const lookEveryMs = 1000;
/** Nothing else notices a target that died silently: TCP retries for a quarter of an hour. */
const stalledAfterMs = 60_000;
/** If no data was sent yet, libvirt may find nothing to abort. After this time we kill the client. */
const killAfterMs = 15_000;

export interface FollowDeps extends Pick<MigrationOptions, 'signal' | 'onProgress'> {
  clock: Clock;
  jobInfo: () => Promise<JobInfo>;
  tuning: Pick<Tuning, 'adjust'>;
  abort: () => Promise<void>;
  /** Safe only until data of the VM was sent. */
  kill: () => void;
}

/** Why we have aborted a migration: no more data was transferred, or the memory that is left did not shrink. */
export type GivenUp = { why: 'stalled' } | { why: 'not-converging'; passes: number };

/** Monitors and steers a migration until it ends. The outcome is in `migration` itself. */
export async function followMigration(
  migration: Promise<unknown>,
  deps: FollowDeps,
): Promise<GivenUp | undefined> {
  const { clock, signal } = deps;
  const follower = new Follower(deps);
  let ended = false;
  let wake = new AbortController();
  const end = (): void => {
    ended = true;
    wake.abort();
  };
  migration.then(end, end);
  const onAbort = (): void => wake.abort();
  signal?.addEventListener('abort', onAbort, { once: true });
  while (!ended) {
    await follower.look();
    // `sleep` rejects only if it is woken early, as intended.
    if (!ended) await clock.sleep(lookEveryMs, wake.signal).catch(() => undefined);
    if (!ended) wake = new AbortController();
  }
  signal?.removeEventListener('abort', onAbort);
  return follower.givenUp;
}

class Follower {
  readonly #deps: FollowDeps;
  readonly #convergence = new Convergence();
  #best = 0;
  #processed: number | undefined;
  #movedAt: number;
  #abortedAt: number | undefined;
  givenUp: GivenUp | undefined;

  constructor(deps: FollowDeps) {
    this.#deps = deps;
    this.#movedAt = deps.clock.elapsed();
  }

  async look(): Promise<void> {
    const { clock, signal, kill } = this.#deps;
    await this.#measure();
    const { isHopeless, passes } = this.#convergence;
    if (isHopeless) this.givenUp ??= { why: 'not-converging', passes };
    if (clock.elapsed() - this.#movedAt > stalledAfterMs) this.givenUp ??= { why: 'stalled' };
    if (this.givenUp === undefined && signal?.aborted !== true) return;
    this.#abortedAt ??= clock.elapsed();
    await this.#abort();
    const patient = clock.elapsed() - this.#abortedAt < killAfterMs;
    if (!patient && this.#processed === undefined) kill();
  }

  async #measure(): Promise<void> {
    const { clock, onProgress, jobInfo, tuning } = this.#deps;
    let info: JobInfo;
    try {
      info = await jobInfo();
    } catch (error) {
      // The VM has left, or libvirt is busy handing it over. The end of the migration shows which.
      if (error instanceof MinimeError) return;
      throw error;
    }
    const bytes = Math.max(0, (info.processed ?? 0) - (this.#processed ?? 0));
    if (info.processed !== undefined && info.processed !== this.#processed) {
      this.#processed = info.processed;
      this.#movedAt = clock.elapsed();
    }
    if (info.memory !== undefined) this.#convergence.see(info.memory);
    await tuning.adjust(bytes, info.memory !== undefined, this.#convergence.pauseMs);
    const percent = percentOf(info);
    if (percent === undefined || percent <= this.#best) return;
    this.#best = percent;
    onProgress?.(percent);
  }

  async #abort(): Promise<void> {
    try {
      await this.#deps.abort();
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
    }
  }
}
