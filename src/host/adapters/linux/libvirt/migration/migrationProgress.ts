import { MinimeError } from '../../../../../contract/errors.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { MigrationOptions } from '../../../../ports/hypervisor.ts';
import { type JobInfo, percentOf } from './jobInfo.ts';

const lookEveryMs = 1000;
/** Nothing else notices a target that died silently: TCP retries for a quarter of an hour. */
const stalledAfterMs = 60_000;
/** If no data was sent yet, libvirt may find nothing to abort. After this time we kill the client. */
const killAfterMs = 15_000;

export interface FollowDeps extends Pick<MigrationOptions, 'signal' | 'onProgress'> {
  clock: Clock;
  jobInfo: () => Promise<JobInfo>;
  abort: () => Promise<void>;
  /** Safe only until data of the VM was sent. */
  kill: () => void;
}

/**
 * Monitors a migration until it ends. The outcome is in `migration` itself. `stalled`: true if we aborted it
 * because no more data was transferred.
 */
export async function followMigration(
  migration: Promise<unknown>,
  deps: FollowDeps,
): Promise<{ stalled: boolean }> {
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
  return { stalled: follower.stalled };
}

class Follower {
  readonly #deps: FollowDeps;
  #best = 0;
  #processed: number | undefined;
  #movedAt: number;
  #abortedAt: number | undefined;
  stalled = false;

  constructor(deps: FollowDeps) {
    this.#deps = deps;
    this.#movedAt = deps.clock.elapsed();
  }

  async look(): Promise<void> {
    const { clock, signal, kill } = this.#deps;
    await this.#measure();
    this.stalled ||= clock.elapsed() - this.#movedAt > stalledAfterMs;
    if (!this.stalled && signal?.aborted !== true) return;
    this.#abortedAt ??= clock.elapsed();
    await this.#abort();
    const patient = clock.elapsed() - this.#abortedAt < killAfterMs;
    if (!patient && this.#processed === undefined) kill();
  }

  async #measure(): Promise<void> {
    const { clock, onProgress, jobInfo } = this.#deps;
    let info: JobInfo;
    try {
      info = await jobInfo();
    } catch (error) {
      // The VM has left, or libvirt is busy handing it over. The end of the migration shows which.
      if (error instanceof MinimeError) return;
      throw error;
    }
    if (info.processed !== undefined && info.processed !== this.#processed) {
      this.#processed = info.processed;
      this.#movedAt = clock.elapsed();
    }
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
