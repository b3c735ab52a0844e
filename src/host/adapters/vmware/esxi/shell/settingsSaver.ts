import { coalesce } from '../../../../../util/queue.ts';
import type { Shell } from '../../ssh/shell.ts';
import { failure } from '../../wire/failures.ts';
import { outcomeOf } from './tools.ts';

export const saveCommand = '/sbin/auto-backup.sh';
const timeoutMs = 180_000;
const retryMs = 60_000;

/**
 * It writes the boot bank, so a lost connection must not end it. It fails while another save runs. Its standard output
 * is a diff of `/etc`, which may hold secrets.
 */
const script = `trap '' HUP PIPE; ${saveCommand} >/dev/null || { sleep 3; ${saveCommand} >/dev/null; }`;

/** ESXi keeps `/etc` in memory and saves it once an hour, so a power cut would undo what Minime has changed there. */
export class SettingsSaver {
  readonly #shell: Shell;
  #retryAt = Number.POSITIVE_INFINITY;

  constructor(shell: Shell) {
    this.#shell = shell;
  }

  readonly save = coalesce(async (): Promise<void> => {
    this.#retryAt = Number.POSITIVE_INFINITY;
    try {
      const { code, said } = await outcomeOf(this.#shell, script, { timeoutMs });
      if (code === 0) return;
      throw failure(
        'tool-failed',
        `${this.#shell.name} cannot save its settings, so a power cut would undo changes to its list of VMs and their autostart.`,
        `Run ${saveCommand} there, and check its boot device.`,
        said,
      );
    } catch (error) {
      this.#retryAt = performance.now() + retryMs;
      throw error;
    }
  });

  saveInBackground(): void {
    this.save().catch(() => undefined);
  }

  retryIfFailed(): void {
    if (performance.now() >= this.#retryAt) this.saveInBackground();
  }
}
