/** The time of day of one host. It follows the world's until somebody sets it back, and survives a boot. */
export class WallClock {
  readonly #steps: { at: number; backMs: number }[] = [];

  /** Sets the clock back by `backMs` at the world's time `at`. */
  setBack(at: number, backMs: number): void {
    this.#steps.push({ at, backMs });
  }

  /** Returns what this clock showed at the world's time `at`. */
  shownAt(at: number): number {
    let shown = at;
    for (const step of this.#steps) if (step.at <= at) shown -= step.backMs;
    return shown;
  }
}
