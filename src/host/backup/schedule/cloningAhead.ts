import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { pause } from '../../../util/time.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';

/** Storage that hangs must not hold up the other repositories for ever. */
const patienceMs = 120 * minuteMs;
/** After that, the backup itself finds out whether the storage hangs. */
const waitedMs = 5 * minuteMs;

/** Has images cloned for their next backup while this host has no backup task. What fails or is forgotten, that backup does itself. */
export class CloningAhead {
  readonly #host: Pick<Host, 'backupWork' | 'clock' | 'log'>;
  readonly #waiting = new Map<string, { repository: string; vm: string }>();
  /** `since`: by `clock.elapsed`. */
  #running: { key: string; since: number; stop: AbortController; over: Promise<void> } | undefined;

  constructor(host: Pick<Host, 'backupWork' | 'clock' | 'log'>) {
    this.#host = host;
  }

  add(repository: string, vm: string): void {
    this.#waiting.set(`${repository}/${vm}`, { repository, vm });
  }

  /** Call this often. `whileIdle`: undefined as long as other work comes first. Never rejects. */
  async advance(whileIdle: () => BackupSettings | undefined): Promise<void> {
    const { backupWork, clock, log } = this.#host;
    if (this.#running !== undefined) {
      if (clock.elapsed() - this.#running.since > patienceMs) this.cancel();
      return;
    }
    for (const [key, { repository, vm }] of this.#waiting) {
      const settings = whileIdle();
      if (settings === undefined) return;
      this.#waiting.delete(key);
      const folder = settings.repositories.find(({ name }) => name === repository)?.folder;
      if (folder === undefined) continue;
      const stop = new AbortController();
      const over = backupWork.do('clone-ahead', { folder, vm }, { signal: stop.signal }).then(
        () => undefined,
        (error: unknown) =>
          log.info({ error, repository, vm }, 'cannot clone images ahead of the next backup'),
      );
      this.#running = { key, since: clock.elapsed(), stop, over };
      await over;
      this.#running = undefined;
    }
  }

  /** A clone of the same image would wait for the one in progress, and then take as long again. */
  async untilDone(repository: string, vm: string, signal: AbortSignal): Promise<void> {
    if (this.#running?.key === `${repository}/${vm}`)
      await pause(this.#host.clock, waitedMs, { signal, woken: this.#running.over });
  }

  cancel(): void {
    this.#running?.stop.abort();
  }
}
