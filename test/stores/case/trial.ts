import { MinimeError } from '../../../src/contract/errors.ts';
import type { Boot } from '../world/machine.ts';
import { Killed, type Program, Programs } from '../world/programs.ts';
import type { World } from '../world/world.ts';
import { Ledger } from './ledger.ts';

export type Tally = Record<string, { tried: number; done: number }>;

/** Runs the work of one case, and collects its outcomes. */
export class Trial {
  readonly world: World;
  readonly programs: Programs;
  /** The rules that were broken. */
  readonly wrong: string[] = [];
  readonly tally: Tally = {};
  /** The ledgers by the name of a VM or a home. */
  readonly #ledgers = new Map<string, Ledger>();
  readonly #running = new Set<Promise<unknown>>();
  #ids = 0;

  constructor(world: World) {
    this.world = world;
    this.programs = new Programs(world);
  }

  ledgerOf(name: string): Ledger {
    const ledger = this.#ledgers.get(name) ?? new Ledger();
    this.#ledgers.set(name, ledger);
    return ledger;
  }

  /** Forgets a quorum disk that was deleted on purpose. */
  forget(home: string): void {
    this.#ledgers.delete(home);
  }

  newId(): string {
    return `c${++this.#ids}`;
  }

  fail(text: string): void {
    this.world.note(`WRONG: ${text}`);
    this.wrong.push(text);
  }

  /** Runs `work` in a program, and resolves with true if it succeeds. An unforeseen error breaks a rule. */
  attempt(
    boot: Boot,
    kind: string,
    of: string,
    work: (program: Program) => Promise<unknown>,
  ): Promise<boolean> {
    const what = `${boot.machine.name}: ${kind} ${of}`;
    const count = this.tally[kind] ?? { tried: 0, done: 0 };
    this.tally[kind] = count;
    count.tried++;
    this.world.note(`${what} begins`);
    const outcome = this.programs.run(boot, work).then(
      () => {
        count.done++;
        this.world.note(`${what} is done`);
        return true;
      },
      (error: unknown) => {
        this.mustBeExpected(what, error);
        this.world.note(`${what} fails: ${String(error)}`);
        return false;
      },
    );
    this.#running.add(outcome);
    return outcome.finally(() => this.#running.delete(outcome));
  }

  mustBeExpected(what: string, error: unknown): void {
    if (error instanceof MinimeError || error instanceof Killed) return;
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') this.fail(`${what} throws ${String(error)}`);
  }

  /** Resolves once no attempt is in progress. */
  async idle(): Promise<void> {
    do {
      await Promise.all(this.#running);
      // The end of one attempt may begin another.
      await this.world.clock.sleep(0);
    } while (this.#running.size > 0);
  }
}
