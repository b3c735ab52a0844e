/** CPU usage that fluctuates around a mean. The same seed and name always give the same course. */
export class MovingLoad {
  readonly #mean: number;
  readonly #amplitude: number;
  readonly #periodMs: number;
  readonly #phase: number;

  /** `mean`: in percent of one core. */
  constructor(seed: number, name: string, mean: number) {
    const draw = drawsOf(seed, name);
    this.#mean = mean;
    this.#amplitude = mean * (0.1 + 0.3 * draw());
    this.#periodMs = 30_000 + 270_000 * draw();
    this.#phase = 2 * Math.PI * draw();
  }

  /**
   * Core milliseconds used between two times. Computed as an integral, so the result does not depend on how
   * often it is called.
   */
  used(from: number, to: number): number {
    if (to <= from) return 0;
    const angle = (at: number): number => (2 * Math.PI * at) / this.#periodMs + this.#phase;
    const waves = (this.#amplitude * this.#periodMs) / (2 * Math.PI);
    const swing = waves * (Math.cos(angle(from)) - Math.cos(angle(to)));
    return (this.#mean * (to - from) + swing) / 100;
  }
}

/** Random numbers from 0 to 1 that depend only on the seed and the name (xorshift32 over an FNV-1a hash). */
export function drawsOf(seed: number, name: string): () => number {
  let state = 0x811c9dc5 ^ seed;
  for (const character of name) state = Math.imul(state ^ character.charCodeAt(0), 0x01000193);
  state ||= 1;
  return () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) / 2 ** 32;
  };
}
