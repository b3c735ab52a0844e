import { createHash } from 'node:crypto';

/** Random choices that depend on nothing but `seed`. */
export class Dice {
  readonly #seed: string;
  #throws = 0;

  constructor(seed: string) {
    this.#seed = seed;
  }

  bytes(length: number): Buffer {
    return createHash('shake128', { outputLength: length })
      .update(`${this.#seed} ${this.#throws++}`)
      .digest();
  }

  /** From 0 to just below 1. */
  fraction(): number {
    return this.bytes(4).readUInt32BE() / 2 ** 32;
  }

  chance(probability: number): boolean {
    return this.fraction() < probability;
  }

  pick<T>(among: readonly T[], weightOf: (one: T) => number = () => 1): T {
    const weights = among.map(weightOf);
    let left = this.fraction() * weights.reduce((sum, weight) => sum + weight, 0);
    for (const [index, one] of among.entries()) {
      left -= weights[index] ?? 0;
      if (left < 0) return one;
    }
    throw new Error('there is nothing to pick from');
  }
}
