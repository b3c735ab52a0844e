import { createCipheriv, createHash, randomInt } from 'node:crypto';

const { TEST_SEED = 'random' } = process.env;
/** A new one for each run. It repeats data and faults, but not how far each thread has come by then. */
export const seed = TEST_SEED === 'random' ? String(randomInt(2 ** 31)) : TEST_SEED;

/** Random numbers and data that depend only on the seed and a name, so that one test can be repeated alone. */
export class Dice {
  readonly #stream: ReturnType<typeof createCipheriv>;

  constructor(name: string) {
    this.#stream = createCipheriv(
      'aes-256-ctr',
      createHash('sha256').update(`${seed} ${name}`).digest(),
      Buffer.alloc(16),
    );
  }

  bytes(length: number): Buffer {
    return this.#stream.update(Buffer.alloc(length));
  }

  below(limit: number): number {
    return this.bytes(6).readUIntLE(0, 6) % limit;
  }

  isHeads(): boolean {
    return this.below(2) === 0;
  }
}
