import { join } from 'node:path';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';

const progressEveryMs = 1000;

/**
 * Publishes the current state of an agent's loop as a file, in the folder that consoles follow. Lost at a
 * reboot.
 */
export class StatusFile<T> {
  readonly #host: Host;
  readonly #name: string;
  #writing: Promise<void> = Promise.resolve();
  #shownAt = Number.NEGATIVE_INFINITY;
  #shown = '';

  constructor(host: Host, name: string) {
    this.#host = host;
    this.#name = name;
  }

  show(value: T): Promise<void> {
    const text = `${JSON.stringify(value)}\n`;
    this.#shownAt = this.#host.clock.elapsed();
    if (text === this.#shown) return this.#writing;
    this.#shown = text;
    this.#writing = this.#writing.then(() => this.#write(text));
    return this.#writing;
  }

  /** For values that change all the time: writes at most once a second. */
  progress(value: () => T): void {
    if (this.#host.clock.elapsed() - this.#shownAt >= progressEveryMs) void this.show(value());
  }

  /** Never rejects: a loop must not wait for its display. */
  async #write(text: string): Promise<void> {
    const { run } = this.#host.paths;
    try {
      await writeUntilReboot(join(run, this.#name), text);
    } catch (error) {
      this.#host.log.warn({ error, file: this.#name }, 'cannot save the current activity');
    }
  }
}
