import type { WorldClock } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';

/** How long a starting SBD waits for its disk (`timeout_startup` in sbd-md.c). */
const diskWaitMs = 120_000;

/** The start of SBD, which Pacemaker's start waits for. Once it has failed, nothing repeats it by itself. */
export class SbdStarts {
  readonly #clock: WorldClock;
  readonly #unfinished = new Map<Boot, { hasFailed: boolean }>();
  #hasDisk = true;

  constructor(clock: WorldClock) {
    this.#clock = clock;
  }

  get hasDisk(): boolean {
    return this.#hasDisk;
  }

  begin(boot: Boot): void {
    this.#unfinished.delete(boot);
    if (this.#hasDisk) return;
    const start = { hasFailed: false };
    this.#unfinished.set(boot, start);
    this.#clock.after(diskWaitMs, () => {
      start.hasFailed = true;
    });
  }

  setDisk(isThere: boolean): void {
    this.#hasDisk = isThere;
    if (!isThere) return;
    for (const [boot, { hasFailed }] of this.#unfinished) if (!hasFailed) this.#unfinished.delete(boot);
  }

  hasStarted(boot: Boot): boolean {
    return !this.#unfinished.has(boot);
  }

  hasFailed(boot: Boot): boolean {
    return this.#unfinished.get(boot)?.hasFailed === true;
  }
}
