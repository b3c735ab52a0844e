import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';

/** Storage that hangs must not hold up the other repositories for ever. */
const patienceMs = 120 * minuteMs;

/** Has images cloned for their next backup while this host has no backup task. What fails or is forgotten, that backup does itself. */
export class CloningAhead {
  readonly #host: Pick<Host, 'backupWork' | 'clock' | 'log'>;
  readonly #waiting = new Map<string, { repository: string; vm: string }>();
  /** `since`: by `clock.elapsed`. */
  #running: { since: number; stop: AbortController } | undefined;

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
      this.#running = { since: clock.elapsed(), stop: new AbortController() };
      await backupWork
        .do('clone-ahead', { folder, vm }, { signal: this.#running.stop.signal })
        .catch((error: unknown) =>
          log.info({ error, repository, vm }, 'cannot clone images ahead of the next backup'),
        );
      this.#running = undefined;
    }
  }

  cancel(): void {
    this.#running?.stop.abort();
  }
}
