import { shrink, textOf } from '../case/sequence.ts';
import { type Excuse, kindOf } from '../judge/verdict.ts';
import type { Outcome } from './play.ts';
import type { Players } from './players.ts';

export type Numbered = Omit<Outcome, 'log'> & { number: number };

/** What came of the cases of one seed. */
export class Tally {
  cases = 0;
  safeOrders = 0;
  /** By kind. */
  readonly failures = new Map<string, Numbered[]>();
  readonly excused: Partial<Record<Excuse, number>> = {};
  /** How often each order was carried out. One that never is, tests nothing. */
  readonly succeeded: Record<string, number> = {};
  readonly #players: Players;
  readonly #seed: number;

  constructor(players: Players, seed: number) {
    this.#players = players;
    this.#seed = seed;
  }

  /** Plays the cases from `from` until before `to`, `jobs` at a time. Resolves with those that fail. */
  async play(from: number, to: number, jobs: number): Promise<Numbered[]> {
    const failed: Numbered[] = [];
    let next = from;
    const work = async (): Promise<void> => {
      while (next < to) {
        const number = next++;
        const { log: _, ...outcome } = await this.#players.play({ seed: this.#seed, number });
        this.cases++;
        this.safeOrders += outcome.safeOrders ?? 0;
        for (const excuse of outcome.excused) this.excused[excuse] = (this.excused[excuse] ?? 0) + 1;
        for (const action of outcome.succeeded) this.succeeded[action] = (this.succeeded[action] ?? 0) + 1;
        if (outcome.failure === undefined) continue;
        const kind = kindOf(outcome.failure);
        failed.push({ ...outcome, number });
        this.failures.set(kind, [...(this.failures.get(kind) ?? []), { ...outcome, number }]);
      }
    };
    await Promise.all(Array.from({ length: jobs }, work));
    return failed;
  }

  /** Shrinks a failed case, and says how to replay it. */
  async describe({ number, sequence, failure }: Numbered): Promise<string> {
    let text = failure?.text;
    const smallest = await shrink(sequence, async (smaller) => {
      const found = (await this.#players.play(smaller)).failure;
      const isSame = found?.rule === failure?.rule && found?.how === failure?.how;
      if (isSame) text = found?.text;
      return isSame;
    });
    return `--seed ${this.#seed} --case ${number}: ${text}\n    npm run disasters -- '${textOf(smallest)}'`;
  }
}
